# The AWS prerequisites of the pipeline vault.
# By hand: An EKS cluster with the add-on eks-pod-identity-agent.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

variable "deliverers" {
  description = "The IAM role names (AWS) or object IDs (Azure) of those who deliver."
  type        = set(string)
  default     = []
}

variable "approvers" {
  description = "The IAM role names (AWS) or object IDs (Azure) of those who approve releases."
  type        = set(string)
  default     = []
}

variable "cluster_name" {
  description = "The name of the EKS cluster, in the provider's region."
  type        = string
}

resource "aws_s3_bucket" "example-vault" {
  region = "eu-west-1"
  bucket = "example-vault"
  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_s3_bucket_versioning" "example-vault" {
  region = "eu-west-1"
  bucket = aws_s3_bucket.example-vault.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "example-vault" {
  region = "eu-west-1"
  bucket = aws_s3_bucket.example-vault.id
  rule {
    id     = "keys/probe-"
    status = "Enabled"
    filter {
      prefix = "keys/probe-"
    }
    noncurrent_version_expiration {
      noncurrent_days = 30
    }
    expiration {
      expired_object_delete_marker = true
    }
    abort_incomplete_multipart_upload {
      days_after_initiation = 1
    }
  }
  rule {
    id     = "snapshots/"
    status = "Enabled"
    filter {
      prefix = "snapshots/"
    }
    noncurrent_version_expiration {
      noncurrent_days = 30
    }
    expiration {
      expired_object_delete_marker = true
    }
    abort_incomplete_multipart_upload {
      days_after_initiation = 1
    }
  }
}

resource "aws_kms_key" "eu-west-1_alias_vault" {
  region                  = "eu-west-1"
  enable_key_rotation     = true
  rotation_period_in_days = 90
  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_kms_alias" "eu-west-1_alias_vault" {
  region        = "eu-west-1"
  name          = "alias/vault"
  target_key_id = aws_kms_key.eu-west-1_alias_vault.key_id
}

data "aws_partition" "current" {
}

resource "aws_acm_certificate" "vault_vault_test" {
  domain_name       = "vault.vault.test"
  validation_method = "DNS"
}

resource "aws_route53_record" "vault_vault_test" {
  zone_id = "Z1"
  name    = one(aws_acm_certificate.vault_vault_test.domain_validation_options).resource_record_name
  type    = "CNAME"
  ttl     = 300
  records = [one(aws_acm_certificate.vault_vault_test.domain_validation_options).resource_record_value]
}

resource "aws_acm_certificate_validation" "vault_vault_test" {
  certificate_arn         = aws_acm_certificate.vault_vault_test.arn
  validation_record_fqdns = [aws_route53_record.vault_vault_test.fqdn]
}

data "aws_iam_role" "deliverers" {
  for_each = var.deliverers
  name     = each.value
}

data "aws_iam_policy_document" "example-vault_0" {
  for_each = var.deliverers
  statement {
    actions   = ["s3:ListBucket"]
    resources = [aws_s3_bucket.example-vault.arn]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.deliverers[each.key].arn]
    }
  }
  statement {
    actions   = ["s3:GetObject"]
    resources = ["${aws_s3_bucket.example-vault.arn}/keys/*"]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.deliverers[each.key].arn]
    }
  }
}

data "aws_iam_policy_document" "example-vault_1" {
  for_each = var.deliverers
  statement {
    actions   = ["s3:ListBucket"]
    resources = [aws_s3_bucket.example-vault.arn]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.deliverers[each.key].arn]
    }
  }
  statement {
    actions   = ["s3:GetObject", "s3:PutObject"]
    resources = ["${aws_s3_bucket.example-vault.arn}/releases/*"]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.deliverers[each.key].arn]
    }
  }
}

data "aws_iam_role" "approvers" {
  for_each = var.approvers
  name     = each.value
}

data "aws_iam_policy_document" "example-vault_2" {
  for_each = var.approvers
  statement {
    actions   = ["s3:ListBucket"]
    resources = [aws_s3_bucket.example-vault.arn]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.approvers[each.key].arn]
    }
  }
  statement {
    actions   = ["s3:GetObject", "s3:PutObject"]
    resources = ["${aws_s3_bucket.example-vault.arn}/releases/*"]
    principals {
      type        = "AWS"
      identifiers = [data.aws_iam_role.approvers[each.key].arn]
    }
  }
}

data "aws_iam_policy_document" "example-vault" {
  source_policy_documents = concat(values(data.aws_iam_policy_document.example-vault_0)[*].json, values(data.aws_iam_policy_document.example-vault_1)[*].json, values(data.aws_iam_policy_document.example-vault_2)[*].json)
}

resource "aws_s3_bucket_policy" "example-vault" {
  count  = min(1, length(var.deliverers) + length(var.deliverers) + length(var.approvers))
  region = "eu-west-1"
  bucket = aws_s3_bucket.example-vault.id
  policy = data.aws_iam_policy_document.example-vault.json
}

data "aws_iam_policy_document" "vault-operations_vault-certificates-controller" {
  statement {
    actions   = ["route53:GetHostedZone", "route53:ListResourceRecordSets", "route53:ChangeResourceRecordSets"]
    resources = ["arn:${data.aws_partition.current.partition}:route53:::hostedzone/Z1"]
  }
}

data "aws_iam_policy_document" "pod_identity" {
  statement {
    actions = ["sts:AssumeRole", "sts:TagSession"]
    principals {
      type        = "Service"
      identifiers = ["pods.eks.amazonaws.com"]
    }
  }
}

resource "aws_iam_role" "vault-operations_vault-certificates-controller" {
  name_prefix        = "vaultyard-"
  description        = "The ServiceAccount vault-operations/vault-certificates-controller"
  assume_role_policy = data.aws_iam_policy_document.pod_identity.json
}

resource "aws_eks_pod_identity_association" "vault-operations_vault-certificates-controller" {
  cluster_name    = var.cluster_name
  namespace       = "vault-operations"
  service_account = "vault-certificates-controller"
  role_arn        = aws_iam_role.vault-operations_vault-certificates-controller.arn
}

resource "aws_iam_role_policy" "vault-operations_vault-certificates-controller" {
  role        = aws_iam_role.vault-operations_vault-certificates-controller.name
  name_prefix = "vaultyard-"
  policy      = data.aws_iam_policy_document.vault-operations_vault-certificates-controller.json
}

data "aws_iam_policy_document" "vault-rehearsal_vault" {
  statement {
    actions   = ["kms:Encrypt", "kms:Decrypt"]
    resources = [aws_kms_key.eu-west-1_alias_vault.arn]
  }
}

resource "aws_iam_role" "vault-rehearsal_vault" {
  name_prefix        = "vaultyard-"
  description        = "The ServiceAccount vault-rehearsal/vault"
  assume_role_policy = data.aws_iam_policy_document.pod_identity.json
}

resource "aws_eks_pod_identity_association" "vault-rehearsal_vault" {
  cluster_name    = var.cluster_name
  namespace       = "vault-rehearsal"
  service_account = "vault"
  role_arn        = aws_iam_role.vault-rehearsal_vault.arn
}

resource "aws_iam_role_policy" "vault-rehearsal_vault" {
  role        = aws_iam_role.vault-rehearsal_vault.name
  name_prefix = "vaultyard-"
  policy      = data.aws_iam_policy_document.vault-rehearsal_vault.json
}

data "aws_iam_policy_document" "vault_vault" {
  statement {
    actions   = ["s3:ListBucket"]
    resources = [aws_s3_bucket.example-vault.arn]
  }
  statement {
    actions   = ["s3:GetObject", "s3:PutObject"]
    resources = ["${aws_s3_bucket.example-vault.arn}/keys/*"]
  }
  statement {
    actions   = ["s3:DeleteObject"]
    resources = ["${aws_s3_bucket.example-vault.arn}/keys/probe-*"]
  }
  statement {
    actions   = ["s3:ListBucket"]
    resources = [aws_s3_bucket.example-vault.arn]
  }
  statement {
    actions   = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
    resources = ["${aws_s3_bucket.example-vault.arn}/snapshots/*"]
  }
  statement {
    actions   = ["kms:Encrypt", "kms:Decrypt"]
    resources = [aws_kms_key.eu-west-1_alias_vault.arn]
  }
}

resource "aws_iam_role" "vault_vault" {
  name_prefix        = "vaultyard-"
  description        = "The ServiceAccount vault/vault"
  assume_role_policy = data.aws_iam_policy_document.pod_identity.json
}

resource "aws_eks_pod_identity_association" "vault_vault" {
  cluster_name    = var.cluster_name
  namespace       = "vault"
  service_account = "vault"
  role_arn        = aws_iam_role.vault_vault.arn
}

resource "aws_iam_role_policy" "vault_vault" {
  role        = aws_iam_role.vault_vault.name
  name_prefix = "vaultyard-"
  policy      = data.aws_iam_policy_document.vault_vault.json
}
