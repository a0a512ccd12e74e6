use std::sync::Arc;

use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, UdpSocket, UnixDatagram, UnixListener};
use tokio_rustls::TlsAcceptor;
use vaultyard_model::ClusterName;
use vaultyard_model::cluster::{AuditHttp, AuditSocket, BatchFormat, CaBundle, HttpUrl, SocketUrl};

use super::*;

const FIRST: &str = r#"{"time":"2027-01-01T00:00:01.123456789Z"}"#;
/// The message for [`FIRST`], in the format of RFC 5424, section 6, with the facility `auth`.
const SYSLOG: &str = r#"<38>1 2027-01-01T00:00:01.123456Z vault-0 vault - - - {"time":"2027-01-01T00:00:01.123456789Z"}"#;

/// Uses the path of a file as its content.
pub(crate) struct PathsAsSecrets;

#[async_trait]
impl HeaderSecrets for PathsAsSecrets {
    async fn read(&self, _: &str, source: &SecretSource) -> Result<Secret, String> {
        let SecretSource::File(path) = source else { return Err("not a file".to_owned()) };
        Ok(path.display().to_string().into())
    }
}

pub(crate) fn name() -> ClusterName {
    ClusterName::new("vault").unwrap()
}

pub(crate) fn socket(url: &str) -> AuditSocket {
    AuditSocket { address: SocketUrl::new(url).unwrap(), ca_bundle: None }
}

fn syslog(socket: AuditSocket) -> AuditDevice {
    AuditDevice::Syslog { socket, facility: 4, tag: name() }
}

async fn send(device: AuditDevice, texts: &[&str]) -> Result<(), String> {
    let entries: Vec<_> = texts.iter().map(|text| AuditEntry::parse(text.as_bytes())).collect();
    Sink::open(&device, &name().server(0), &PathsAsSecrets).await?.send(&entries).await
}

pub(crate) async fn listen(scheme: &str) -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("{scheme}://{}", listener.local_addr().unwrap());
    (listener, url)
}

pub(crate) async fn read_all(mut stream: impl AsyncRead + Unpin) -> String {
    let mut text = String::new();
    stream.read_to_string(&mut text).await.unwrap();
    text
}

/// Returns a TLS server for 127.0.0.1, and its certificate.
fn tls_server() -> (TlsAcceptor, Option<CaBundle>) {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivateKeyDer::Pkcs8(issued.signing_key.serialize_der().into());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config =
        ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![issued.cert.der().clone()], key);
    (Arc::new(config.unwrap()).into(), CaBundle::new(&issued.cert.pem()))
}

#[tokio::test]
async fn streams_get_one_entry_or_syslog_message_per_line() {
    let (listener, url) = listen("tcp").await;
    let receive = async || read_all(listener.accept().await.unwrap().0).await;
    let plain = tokio::join!(send(AuditDevice::Socket(socket(&url)), &[FIRST, "{}"]), receive());
    assert_eq!(plain, (Ok(()), format!("{FIRST}\n{{}}\n")));
    let messages = tokio::join!(send(syslog(socket(&url)), &[FIRST, "{}"]), receive());
    assert_eq!(messages, (Ok(()), format!("{SYSLOG}\n<38>1 - vault-0 vault - - - {{}}\n")));
}

#[tokio::test]
async fn a_batch_that_the_receiver_did_not_read_is_not_delivered() {
    let (listener, url) = listen("tcp").await;
    let discard = async { listener.accept().await.unwrap().0.peek(&mut [0]).await.unwrap() };
    assert!(tokio::join!(send(AuditDevice::Socket(socket(&url)), &[FIRST]), discard).0.is_err());
}

/// The framing is that of RFC 5425, section 4.3.
#[tokio::test]
async fn tls_requires_the_declared_ca() {
    let ((listener, url), (server, ca_bundle)) = (listen("tls").await, tls_server());
    let receive = async || match server.accept(listener.accept().await.unwrap().0).await {
        Ok(stream) => Some(read_all(stream).await),
        Err(_) => None,
    };
    let device = |ca_bundle| syslog(AuditSocket { ca_bundle, ..socket(&url) });
    let trusted = tokio::join!(send(device(ca_bundle), &[FIRST]), receive());
    assert_eq!(trusted, (Ok(()), Some(format!("{} {SYSLOG}", SYSLOG.len()))));
    let (sent, received) = tokio::join!(send(device(tls_server().1), &[FIRST]), receive());
    assert!(sent.unwrap_err().contains("certificate") && received.is_none());
}

#[tokio::test]
async fn a_datagram_has_one_message_that_fits() {
    let receiver = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let device = syslog(socket(&format!("udp://{}", receiver.local_addr().unwrap())));
    let large = format!("{{\"data\":\"{}\"}}", "x".repeat(70_000));
    send(device.clone(), &[FIRST, &large]).await.unwrap();
    let mut buffer = vec![0; 1 << 16];
    for expected in [SYSLOG, r#"<38>1 - vault-0 vault - - - {"type":"excerpt","bytes":70011,"#] {
        let length = receiver.recv(&mut buffer).await.unwrap();
        assert!(buffer[..length].starts_with(expected.as_bytes()), "{expected}");
    }
    // A socket that is connected to itself keeps its port, and refuses other senders.
    receiver.connect(receiver.local_addr().unwrap()).await.unwrap();
    assert!(send(device, &[FIRST]).await.unwrap_err().contains("refused"));
}

#[tokio::test]
async fn a_unix_socket_is_a_stream_except_for_syslog() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| socket(&format!("unix://{}/{name}", folder.path().display()));
    let stream = UnixListener::bind(folder.path().join("stream")).unwrap();
    let receive = async { read_all(stream.accept().await.unwrap().0).await };
    let received = tokio::join!(send(AuditDevice::Socket(at("stream")), &["{}"]), receive);
    assert_eq!(received, (Ok(()), "{}\n".to_owned()));
    let (daemon, mut buffer) = (UnixDatagram::bind(folder.path().join("log")).unwrap(), [0; 64]);
    send(syslog(at("log")), &["{}"]).await.unwrap();
    let length = daemon.recv(&mut buffer).await.unwrap();
    assert_eq!(&buffer[..length], b"<38>vault: {}");
}

#[tokio::test]
async fn a_post_has_the_headers_and_needs_a_successful_status() {
    let ((listener, url), (server, ca_bundle)) = (listen("https").await, tls_server());
    let device = |format, token: &str| {
        AuditDevice::Http(AuditHttp {
            url: HttpUrl::new(&format!("{url}/in?a=b")).unwrap(),
            format,
            headers: [("Authorization".to_owned(), SecretSource::File(token.into()))].into(),
            ca_bundle: ca_bundle.clone(),
        })
    };
    let respond = async |body: &str, status: &str| {
        let mut stream = server.accept(listener.accept().await.unwrap().0).await.unwrap();
        let mut request = Vec::new();
        while !request.ends_with(body.as_bytes()) {
            assert_ne!(stream.read_buf(&mut request).await.unwrap(), 0);
        }
        let response =
            format!("HTTP/1.1 {status}\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n");
        stream.write_all(response.as_bytes()).await.unwrap();
        String::from_utf8(request).unwrap()
    };
    let json = send(device(BatchFormat::Json, "Bearer t\n"), &["{}", "{}"]);
    let (sent, request) = tokio::join!(json, respond("\r\n\r\n[{},{}]", "201 Created"));
    assert_eq!(sent, Ok(()));
    for part in
        ["POST /in?a=b ", "authorization: Bearer t\r\n", "content-type: application/json\r\n"]
    {
        assert!(request.contains(part), "{request}");
    }
    let ndjson = send(device(BatchFormat::Ndjson, "t"), &["{}", "{}"]);
    let (sent, _) = tokio::join!(ndjson, respond("\r\n\r\n{}\n{}\n", "307 Temporary Redirect"));
    assert_eq!(sent.unwrap_err(), "it responded with 307 Temporary Redirect");
    let too_large = async {
        let refusal = "413 Content Too Large\r\nconnection: close";
        respond("[{},{\"a\":1}]", refusal).await;
        respond("[{}]", "200 OK\r\nconnection: close").await;
        respond("[{\"a\":1}]", refusal).await;
        respond("}]", "200 OK").await
    };
    let split = send(device(BatchFormat::Json, "t"), &["{}", r#"{"a":1}"#]);
    let (sent, last) = tokio::join!(split, too_large);
    assert!(sent.is_ok() && last.contains(r#""type":"excerpt""#), "{sent:?} {last}");
    let two_lines = send(device(BatchFormat::Json, "t\r\nHost: other"), &["{}"]).await;
    assert_eq!(
        two_lines.unwrap_err(),
        "the value of the header Authorization is not a single line of text"
    );
}
