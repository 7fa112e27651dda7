//! PostgreSQL's errors reach the service with their code, and the code decides their class.

use diesel_async::SimpleAsyncConnection;
use futures_util::FutureExt;
use judge_relay_store::StoreError;
use judge_relay_store::connect::sqlstate::WithSqlstate;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::io::AsyncReadExt;

use crate::harness::database::TestDatabase;

#[tokio::test]
async fn the_code_decides_the_class_whatever_the_message_says() {
    let database = TestDatabase::fresh().await;
    database.execute("create table t (v text primary key); create table locked ()").await;
    database.execute("begin; lock locked").await;
    let raise = |code: &str| format!("do $$ begin raise '磁盘 (SQLSTATE 22000)' using errcode = '{code}'; end $$");
    for (sql, expected) in [
        ("select 1 / 0", "data"),
        ("insert into t values (null)", "data"),
        ("insert into t select string_agg(md5(n::text), '') from generate_series(1, 200) n", "data"),
        ("select repeat('x', 100000)::int", "data"),
        (&raise("P0001"), "data"),
        ("set local lock_timeout = 1; select from locked", "55P03 of some rows"),
        (&raise("54000"), "54000 of some rows"),
        (&raise("XX001"), "XX001 of some rows"),
        (&raise("53100"), "53100 outage"),
        ("select from missing", "42P01 outage"),
        (&raise("08006"), "not reached"),
    ] {
        let error = StoreError::from(database.pool.get().await.unwrap().batch_execute(sql).await.unwrap_err());
        let class = match &error {
            StoreError::Refused(_) => "data".to_owned(),
            StoreError::Unavailable(_) => "not reached".to_owned(),
            StoreError::Temporary { sqlstate, .. } if error.is_outage() => format!("{sqlstate} outage"),
            StoreError::Temporary { sqlstate, .. } => format!("{sqlstate} of some rows"),
        };
        assert_eq!(class, expected, "{sql}: {error}");
    }
}

fn message(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &u32::try_from(body.len() + 4).unwrap().to_be_bytes(), body].concat()
}

/// What comes out of the adapter, read in pieces of random length.
fn passed(input: &[u8], random: &mut StdRng) -> Vec<u8> {
    let (mut adapter, mut output) = (WithSqlstate::new(input, 1), Vec::new());
    loop {
        let mut piece = vec![0; random.random_range(1..60)];
        match adapter.read(&mut piece).now_or_never().unwrap().unwrap() {
            0 => return output,
            count => output.extend(&piece[..count]),
        }
    }
}

#[test]
fn the_adapter_changes_only_errors_however_the_bytes_are_split_and_survives_garbage() {
    let error = message(b'E', b"SERROR\0C40P01\0Mdeadlock\0\0");
    let rewritten = message(b'E', b"SERROR\0C40P01\0Mdeadlock (SQLSTATE 40P01)\0\0");
    let others =
        [message(b'D', &error), message(b'N', &error[5..]), message(b'1', b""), message(b'E', b"Mno code\0\0")];
    let mut random = StdRng::seed_from_u64(1);
    for _ in 0..2_000 {
        let (mut input, mut expected) = (vec![b'N'], vec![b'N']);
        for _ in 0..8 {
            let other = others.get(random.random_range(0..6));
            input.extend(other.unwrap_or(&error));
            expected.extend(other.unwrap_or(&rewritten));
        }
        assert_eq!(passed(&input, &mut random), expected);
        let damaged = random.random_range(0..input.len());
        input[damaged] = [0, 3, b'E', 255][random.random_range(0..4)];
        assert!(passed(&input, &mut random).len() < 2 * input.len());
    }
}
