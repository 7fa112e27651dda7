//! The short forms of the failover drills, with real standbys and Sentinels. A server that hangs never continues.

use crate::drill::clean;

fn short(drill: &str, variant: &str) {
    clean(&[drill, "--short", "--variant", variant, "--count", "30", "--duration", "2"]);
}

#[test]
fn nothing_is_lost_when_the_postgresql_primary_is_killed() {
    short("failover-postgres", "killed");
}

#[test]
fn nothing_is_lost_when_the_postgresql_primary_hangs() {
    short("failover-postgres", "hanging");
}

#[test]
fn nothing_is_lost_when_the_redis_master_is_killed() {
    short("failover-redis", "killed");
}

#[test]
fn nothing_is_lost_when_the_redis_master_hangs() {
    short("failover-redis", "hanging");
}
