use super::*;

const LONG: Duration = Duration::from_secs(20);

#[tokio::test(start_paused = true)]
async fn a_drain_does_not_wait_when_no_proxy_polls() {
    let draining = Draining::default();
    let before = Instant::now();
    assert!(draining.drain(LONG).await.is_empty());
    assert_eq!(before.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn a_proxys_first_poll_returns_at_once_and_its_next_one_on_a_change() {
    let draining = Draining::default();
    let before = Instant::now();
    assert_eq!(draining.poll("new").await, Instruction::Forward);
    assert_eq!(before.elapsed(), Duration::ZERO);
    assert_eq!(draining.poll("new").await, Instruction::Forward);
    assert_eq!(before.elapsed(), POLL);
}

#[tokio::test(start_paused = true)]
async fn a_proxy_that_first_polls_during_a_drain_must_hold_requests() {
    let draining = Draining::default();
    assert!(draining.drain(LONG).await.is_empty());
    assert_eq!(draining.poll("new").await, Instruction::Hold);
}

#[tokio::test(start_paused = true)]
async fn a_drain_waits_for_every_polling_proxy() {
    let draining = Arc::new(Draining::default());
    let proxy = |name: &'static str, takes: u64| {
        let draining = draining.clone();
        tokio::spawn(async move {
            while draining.poll(name).await != Instruction::Hold {}
            tokio::time::sleep(Duration::from_secs(takes)).await;
            draining.holds(name);
        })
    };
    let (quick, slow) = (proxy("quick", 0), proxy("slow", 2));
    tokio::time::sleep(Duration::from_secs(25)).await;
    let before = Instant::now();
    assert!(draining.drain(LONG).await.is_empty());
    assert!(before.elapsed() >= Duration::from_secs(2), "{:?}", before.elapsed());
    quick.await.unwrap();
    slow.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_proxy_that_never_holds_is_reported_and_a_removed_one_is_not() {
    let draining = Arc::new(Draining::default());
    let gone = {
        let draining = draining.clone();
        tokio::spawn(async move { draining.poll("gone").await })
    };
    tokio::task::yield_now().await;
    gone.abort();
    let deaf = draining.clone();
    let deaf = tokio::spawn(async move {
        loop {
            deaf.poll("deaf").await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    });
    tokio::task::yield_now().await;
    assert_eq!(draining.drain(LONG).await, ["deaf"]);
    deaf.abort();
}

#[tokio::test(start_paused = true)]
async fn a_pause_ends_for_the_proxy_and_does_not_confirm_a_later_drain() {
    let draining = Arc::new(Draining::default());
    assert_eq!(draining.poll("one").await, Instruction::Forward);
    let proxy = async {
        assert_eq!(draining.poll("one").await, Instruction::Pause);
        let before = Instant::now();
        draining.pauses("one").await;
        before.elapsed()
    };
    let reload = async {
        let (_pause, missing) = draining.pause(LONG).await;
        assert!(missing.is_empty());
        tokio::time::sleep(Duration::from_secs(5)).await;
    };
    assert_eq!(tokio::join!(proxy, reload).0, Duration::from_secs(5));
    assert_eq!(draining.drain(GONE / 2).await, ["one"]);
    drop(draining.pause(LONG).await);
    assert_eq!(draining.poll("one").await, Instruction::Hold);
}
