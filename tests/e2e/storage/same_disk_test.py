"""Which folders the backup scripts take to share the disk of the log."""
import pytest

from harness import shell

pytestmark = [pytest.mark.cluster(nodes=0), pytest.mark.usefixtures("cluster")]


def shares_disk(folder: str, log: str, stubs: str = "") -> bool:
    script = f'. "$ROOT"/deploy/backups/space.sh; folder={folder}; is_on_disk_of {log}'
    return shell(f"{stubs}\n{script} && echo yes || echo no") == "yes\n"


@pytest.mark.needs("namespaces", "btrfs")
def test_subvolumes_of_one_btrfs_share_it() -> None:
    for name in "one", "other":
        shell(f"mkdir {name} && truncate -s 160M {name}.img && mkfs.btrfs -q {name}.img && "
              f"mount -o loop {name}.img {name}")
    shell("btrfs subvolume create one/log && btrfs subvolume create one/backups && "
          "mkdir mounted && mount --bind one/backups mounted && ln -s one/backups link")
    for folder in "one", "one/backups", "mounted", "link":
        assert shares_disk(folder, "one/log"), folder
    assert not shares_disk("other", "one/log")
    assert not shares_disk(".", "one/log")
    assert not shares_disk("one", "one/absent")


def test_datasets_of_one_zfs_pool_share_it() -> None:
    shell("mkdir -p tank/log tank/backups spare/backups")
    stubs = """stat() { [[ $1 == -f* ]] && echo zfs || cksum <<<"${*: -1}"; }
               findmnt() { realpath --relative-to . "${*: -1}"; }"""
    assert shares_disk("tank/backups", "tank/log", stubs)
    assert shares_disk("tank", "tank/log", stubs)
    assert not shares_disk("spare/backups", "tank/log", stubs)
