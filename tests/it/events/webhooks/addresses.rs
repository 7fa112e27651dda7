//! The address check with a fake resolver, and the parsers.

use std::net::{IpAddr, Ipv4Addr};

use chrono::DateTime;
use judge_relay_protocol::webhook::address::{AddressPolicy, AddressRefused, is_public, parse_ranges};
use judge_relay_protocol::webhook::delivery::retry_after;
use judge_relay_protocol::webhook::parse_url;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

pub(super) fn policy(allow: &str, deny: &str) -> AddressPolicy {
    AddressPolicy::new(&parse_ranges(allow).unwrap(), &parse_ranges(deny).unwrap())
}

pub(super) fn addresses(list: &str) -> Vec<IpAddr> {
    list.split_whitespace().map(|address| address.parse().unwrap()).collect()
}

#[test]
fn an_address_is_public_only_outside_all_special_ranges() {
    let internal =
        "10.0.0.1 100.64.0.1 127.0.0.1 169.254.1.1 168.63.129.16 198.18.0.1 ::1 fd12::1 fec0::1 ::ffff:10.0.0.1
                    64:ff9b::10.0.0.1 2002:a00:1::";
    for (list, expected) in [(internal, false), ("11.0.0.1 172.32.0.1 2600::1 ::ffff:11.0.0.1 64:ff9b::11.0.0.1", true)]
    {
        addresses(list).into_iter().for_each(|address| assert_eq!(is_public(address), expected, "{address}"));
    }
}

#[test]
fn only_allowed_addresses_of_a_name_are_returned() {
    let url = parse_url("https://judge.example/").unwrap();
    let by_default = "127.0.0.1 127.9.9.9 ::1 0.0.0.0 :: 169.254.1.1 fe80::1 169.254.169.254 100.100.100.200 168.63.129.16 fd00:ec2::254
                      ::ffff:127.0.0.1 ::127.0.0.1 64:ff9b::169.254.169.254 2002:7f00:1:: 224.0.0.1 255.255.255.255 ff02::1";
    for (allow, deny, allowed, refused) in [
        ("", "", "10.0.0.1 172.16.0.1 192.168.0.1 fd12::1 192.0.2.1 2001:db8::1 64:ff9b::192.0.2.1", by_default),
        ("loopback, link-local", "", "127.0.0.1 ::1 169.254.1.1", "169.254.169.254 0.0.0.0"),
        ("metadata", "", "169.254.169.254", "169.254.1.1"),
        ("private,0.0.0.0/0", "", "10.0.0.1", "100.100.100.200 fd00:ec2::254 127.0.0.1"),
        ("10.1.0.0/16", "private,10.1.0.5", "10.1.0.4 192.0.2.1", "10.2.0.1 10.1.0.5 fd12::1 ::ffff:10.2.0.1"),
        ("10.1.0.0/16,loopback", "0.0.0.0/0,::/0,loopback", "10.1.0.4", "10.2.0.1 192.0.2.1 127.0.0.1"),
    ] {
        let check = |list: &str| policy(allow, deny).check(&url, |_| addresses(list));
        assert_eq!(check(&format!("{refused} {allowed}")), Ok(addresses(allowed)), "allow {allow}, deny {deny}");
        assert_eq!(check(refused), Err(AddressRefused));
    }
    assert!(parse_ranges("10.0.0.0/33").is_err() && parse_ranges("judge.example").is_err());
}

#[test]
fn only_the_default_tenant_reaches_private_addresses_unless_they_are_allowed() {
    let url = parse_url("https://judge.example/").unwrap();
    let private = "10.1.0.1 172.16.0.1 192.168.0.1 100.64.0.1 fd12::1 64:ff9b::10.0.0.1";
    let found = format!("127.0.0.1 100.100.100.200 {private}");
    for (allow, deny, of_default, of_others) in [
        ("", "", private, ""),
        ("private", "", private, private),
        ("10.1.0.0/16", "", private, "10.1.0.1"),
        ("0.0.0.0/0", "", private, ""),
        ("loopback", "private", "127.0.0.1", "127.0.0.1"),
    ] {
        let policies = AddressPolicy::by_tenant(&parse_ranges(allow).unwrap(), &parse_ranges(deny).unwrap());
        for (tenant, allowed) in [("default", of_default), ("school", of_others), ("Default", of_others)] {
            let checked = policies.of(tenant).check(&url, |_| addresses(&format!("{found} 192.0.2.1")));
            assert_eq!(checked, Ok(addresses(&format!("{allowed} 192.0.2.1"))), "{tenant}: allow {allow}, deny {deny}");
        }
    }
}

#[test]
fn retry_after_is_seconds_or_a_date() {
    let now = "2030-01-31T12:00:00Z".parse().unwrap();
    let headers = ["120", "Thu, 31 Jan 2030 12:01:00 GMT", "Thu, 31 Jan 2030 11:00:00 GMT", "-1", "soon"];
    assert_eq!(
        headers.map(|text| retry_after(text, now).map(|wait| wait.as_secs())),
        [Some(120), Some(60), None, None, None]
    );
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_notation_of_an_address_makes_no_difference(first in prop::sample::select(vec![0_u32, 10, 127]), rest in 0..1_u32 << 24) {
        let number = first << 24 | rest;
        let dotted = Ipv4Addr::from(number);
        let hosts = format!("{dotted} {dotted}. {number} {number:#x} 0{number:o} {first}.{rest} [::ffff:{dotted}]");
        for host in hosts.split(' ') {
            prop_assert_eq!(policy("", "").parse_url(&format!("http://{host}/")).is_ok(), first == 10, "{}", host);
        }
    }

    #[test]
    fn parsers_take_any_text_and_a_saved_url_is_stable(text in r"(https?://)?[a-f0-9.:/,@%\[\]\\é]{0,12}\PC{0,3}") {
        drop((parse_ranges(&text), retry_after(&text, DateTime::UNIX_EPOCH)));
        if let Ok(url) = parse_url(&text) {
            prop_assert_eq!(parse_url(url.as_str()), Ok(url));
        }
    }
}
