//! `cargo xtask`: development checks and tools that are not part of the product.

mod architecture;
mod bench;
mod builds;
mod cache;
mod cluster;
mod go_build;
mod image;
mod layering;
mod parts;
mod provision;
mod release;
mod released;
mod shell;
mod soak;
mod test;
mod tidy;

use std::process::ExitCode;

const HELP: &str = "\
cargo xtask COMMAND

  test                     run the lints, unit tests, quick contract tests and core end-to-end tests
  test --all [NAME...]     run every test, or those whose names contain a NAME; resumes an unfinished run
  test --rotate SECONDS    run as many of the other tests as fit, in an order derived from the commit
  test --local             run all checks that need no Kubernetes, except soak tests
  test --kubernetes        run all Kubernetes tests, except soak tests
  test --doc               run the examples in doc comments
  test --quick             run the checks that start no server
  test --packages [DIR]    test release packages (default: test builds) on a clean Debian; needs root
  screenshots              save the pages of the web console in target/screenshots, and update docs/images
  layering                 check the dependencies between crates
  tidy                     check sizes, links, comments and forbidden words
  deny                     check the licences, sources and bans of dependencies
  parts NAME...            install test dependencies, such as openbao-2.7.2 or pebble
  image [--fault-injection | module | openbao | nginx | git | pause]
                           build an OCI archive of Vaultyard, or of a test image, in target/images
  release [--fault-injection]
                           build the release packages in target/release-VERSION, or the test packages
  cluster COMMAND          manage a local three-node Kubernetes cluster: up, down, status, exec and more
  soak [--kills N] [--lanes N] [--seed N]
                           kill `up` at random moments and require a healthy cluster each time
  soak --faults            crash a cluster at each fault point; upgrade from the first release
  soak --images            compare packages and findings with syft, grype, Trivy and govulncheck; needs micromamba
  soak --plans             check each planner property on 100,000 histories
  soak --kubernetes [NAME] run long outages and crashes at each fault point on the test cluster, or only NAME
  bench [--quick] [NAME...]
                           run benchmarks and write the results to docs/benchmarks.md; `kubernetes`
                           selects all that use the test cluster
";

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    if let Err(reason) = cache::attach() {
        eprintln!("{reason}");
        return ExitCode::FAILURE;
    }
    let outcome = match words.as_slice() {
        ["test"] => test::core(),
        ["test", "--all", names @ ..] => test::all(names),
        ["test", "--rotate", seconds] => test::rotate(seconds),
        ["test", "--doc"] => shell::run(&mut builds::tests(&["--quiet", "--doc"])),
        ["test", "--local"] => test::local(),
        ["test", "--kubernetes"] => test::on_kubernetes(),
        ["test", "--quick"] => test::quick(),
        ["test", "--packages"] => test::packages(None),
        ["test", "--packages", folder] => test::packages(Some(folder)),
        ["screenshots"] => test::screenshots(),
        ["layering"] => layering::check(),
        ["tidy"] => tidy::check(),
        ["deny"] => test::deny(),
        ["parts", names @ ..] if !names.is_empty() => {
            names.iter().try_for_each(|it| provision::install(it))
        }
        ["image", words @ ..] => image::run(words),
        ["release"] => release::run(),
        ["release", "--fault-injection"] => {
            release::for_tests().map(|it| println!("{}", it.display()))
        }
        ["cluster", words @ ..] => cluster::run(words),
        ["soak", options @ ..] => soak::run(options),
        ["bench", options @ ..] => bench::run(options),
        [] | ["help" | "--help" | "-h"] => {
            print!("{HELP}");
            Ok(())
        }
        _ => {
            eprint!("{HELP}");
            return ExitCode::from(2);
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(reason) => {
            eprintln!("{reason}");
            ExitCode::FAILURE
        }
    }
}
