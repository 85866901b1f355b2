"""Real LDAP servers on loopback: OpenLDAP, Samba as a domain controller, and 389 Directory Server.

    with Slapd() as server:
        ann = server.user("ann", title="Clerk")
        server.group("Staff", [ann])
        server.disable(ann)
        subprocess.run([CONNECTOR, "ldap", *server.flags(), "--to", url, "--token-file", file])
"""
import base64
import os
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import time
import uuid
from contextlib import contextmanager
from pathlib import Path

SUFFIX = "dc=corp,dc=test"
PASSWORD = "Gr\u00fcn und 7 blau"
#: Prints a security descriptor with one more rule. Only Debian's Python has Samba's modules.
ADD_RULE = """
import sys
from samba.dcerpc.security import descriptor, dom_sid
from samba.ndr import ndr_pack, ndr_unpack
before, sid, rule = sys.argv[1:]
reader = ndr_unpack(dom_sid, bytes.fromhex(sid))
rules = ndr_unpack(descriptor, bytes.fromhex(before)).as_sddl()
rules = rules.replace("(", f"({rule};;{reader})(", 1)
print(ndr_pack(descriptor.from_sddl(rules, reader.split()[0])).hex())
"""


def with_sbin(environment):
    """Debian keeps the servers in folders that only root has in its PATH."""
    return environment | {"PATH": environment["PATH"] + ":/usr/sbin:/sbin"}


def call(*command, env=os.environ, **options):
    done = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=600,
                          env=with_sbin(env), **options)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def certify(folder, name, *options, wrapper=()):
    """Writes NAME.key and NAME.pem."""
    call(*wrapper, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
         "ec_paramgen_curve:P-256", "-nodes", "-days", "30", "-subj", f"/CN={name}",
         "-keyout", f"{name}.key", "-out", f"{name}.pem", *options, cwd=folder)
    return folder / f"{name}.pem"


def ldif(**attributes):
    """A value is text, a number, bytes, or a list of these."""
    return "".join(
        f"{name}:: {base64.b64encode(v if isinstance(v, bytes) else str(v).encode()).decode()}\n"
        .replace(":: \n", ":\n") for name, values in attributes.items()
        for v in (values if isinstance(values, list) else [values]))


class Server:
    """New entries go below `base`, unless `under` names another parent."""
    base, process = SUFFIX, None

    def __enter__(self):
        self.temporary = tempfile.TemporaryDirectory(prefix="rollcall-ldap-", dir="/tmp")
        self.folder = Path(self.temporary.name)
        self.password_file = self.folder / "password"
        self.password_file.touch(0o600)
        self.password_file.write_bytes(PASSWORD.encode())
        self.ca = certify(self.folder, "ca")
        self.certify()
        try:
            self.set_up()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.stop()
        self.temporary.cleanup()

    def certify(self, names="IP:127.0.0.1", wrapper=()):
        certify(self.folder, "server", "-CA", "ca.pem", "-CAkey", "ca.key", "-addext",
                f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE", wrapper=wrapper)

    def start(self):
        log, deadline = self.folder / "output", time.monotonic() + 120
        with open(log, "w") as output:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=output, env=with_sbin(os.environ))
        while True:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return
            assert self.process.poll() is None and time.monotonic() < deadline, log.read_text()
            time.sleep(0.01)

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def flags(self, **changes):
        """Returns the connector's flags for this server. None omits a flag, a list repeats it."""
        flags = dict(url=self.url, base=self.base, bind_dn=self.reader,
                     password_file=self.password_file, ca=self.ca) | changes
        return [word for name, values in flags.items() if values is not None
                for value in (values if isinstance(values, list) else [values])
                for word in ("--" + name.replace("_", "-"), str(value))]

    def tool(self, program, *words, input=None):
        return call(program, "-x", "-H", self.admin_url, "-D", self.admin, "-y", self.password_file,
                    *words, input=input, env=os.environ | {"LDAPTLS_CACERT": str(self.ca)})

    def add(self, dn, **attributes):
        self.tool("ldapadd", "-M", input=ldif(dn=dn, **attributes))
        return dn

    def change(self, dn, how="replace", **attributes):
        """`how` may also be add or delete. Replacing by [] removes an attribute."""
        self.tool("ldapmodify", input=ldif(dn=dn) + "changetype: modify\n" + "".join(
            f"{how}: {name}\n{ldif(**{name: values})}-\n" for name, values in attributes.items()))

    def move(self, dn, rdn, under=None):
        self.tool("ldapmodrdn", "-r", "-s", under or self.base, dn, rdn)
        return f"{rdn},{under or self.base}"

    def delete(self, dn):
        self.tool("ldapdelete", dn)

    def get(self, dn, attribute):
        """Returns the bytes of the first value."""
        found = self.tool("ldapsearch", "-LLLo", "ldif-wrap=no", "-s", "base", "-b", dn, attribute)
        name, value = found.splitlines()[1].split(" ", 1)
        return base64.b64decode(value) if name.endswith("::") else value.encode()

    def maintain_member_of(self):
        """Has the server set memberOf from now on, which a domain controller always does."""

    def unit(self, name, under=None):
        return self.add(f"ou={name},{under or self.base}", objectClass="organizationalUnit")

    def user(self, name, under=None, rdn=None, **attributes):
        return self.add(f"{rdn or 'cn=' + name},{under or self.base}",
                        **self.person(name) | attributes)

    def users(self, names):
        """Adds many users at once."""
        entries = {f"cn={name},{self.base}": self.person(name) for name in names}
        self.tool("ldapadd", input="\n".join(ldif(dn=dn, **entries[dn]) for dn in entries))
        return list(entries)


class Slapd(Server):
    """`entries` is LDIF that is loaded before the start. `settings` are those of `configure`."""
    admin, reader = f"cn=admin,{SUFFIX}", f"cn=reader,{SUFFIX}"

    def __init__(self, entries="", **settings):
        self.entries, self.settings = entries, settings

    def set_up(self):
        # These sockets keep the ports from others, also during a restart.
        self.reservations = [socket.socket(), socket.socket()]
        for reservation in self.reservations:
            reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reservation.bind(("127.0.0.1", 0))
        self.port, tls_port = (reservation.getsockname()[1] for reservation in self.reservations)
        self.url = f"ldaps://127.0.0.1:{tls_port}"
        self.plain_url = self.admin_url = f"ldap://127.0.0.1:{self.port}"
        self.configure(**self.settings)
        call("slapadd", "-q", "-f", self.folder / "slapd.conf", input="\n".join([
            ldif(dn=SUFFIX, objectClass="domain", dc="corp"),
            ldif(dn=self.reader, objectClass="person", cn="reader", sn="-", userPassword=PASSWORD),
            self.entries]))
        self.start()

    def configure(self, deny=(), limits="size=1000 size.prtotal=unlimited", more="", tls=True,
                  log="none"):
        """`deny` lists what the reader may not see, such as attrs=member or dn.subtree=DN."""
        lines = [f"include /etc/ldap/schema/{name}.schema"
                 for name in ("core", "cosine", "nis", "inetorgperson", "dyngroup")]
        lines += [f"moduleload {name}"
                  for name in ("back_mdb", "ppolicy", "memberof", "refint", "dynlist")]
        lines += [f"TLSCertificateFile {self.folder}/server.pem",
                  f"TLSCertificateKeyFile {self.folder}/server.key"] * tls
        lines += ["loglevel 0", "database mdb", f"directory {self.folder}", "dbnosync",
                  f"maxsize {1 << 31}", f"suffix {SUFFIX}", f"rootdn {self.admin}",
                  f'rootpw "{PASSWORD}"', "index objectClass,entryUUID eq",
                  f"limits users {limits}", "access to attrs=userPassword by anonymous auth",
                  *(f"access to {what} by * none" for what in deny),
                  more, "access to * by users read", "overlay ppolicy", ""]
        (self.folder / "slapd.conf").write_text("\n".join(lines), encoding="utf-8")
        self.command = ["slapd", "-d", log, "-f", self.folder / "slapd.conf",
                        "-h", f"{self.url} " * tls + self.plain_url]

    def restart(self, **settings):
        self.stop()
        self.configure(**self.settings | settings)
        self.start()

    def maintain_member_of(self):
        self.restart(more="overlay memberof")

    @staticmethod
    def person(name):
        return dict(objectClass=["inetOrgPerson", "shadowAccount"], uid=name, sn=name,
                    mail=f"{name}@corp.test")

    def group(self, name, members=(), under=None):
        """The schema demands a member, so an empty group has the reader, who is no user."""
        return self.add(f"cn={name},{under or self.base}", objectClass="groupOfNames",
                        member=list(members) or self.reader)

    def key(self, dn):
        return self.get(dn, "entryUUID").decode()

    def disable(self, dn):
        self.change(dn, pwdAccountLockedTime="000001010000Z")

    def enable(self, dn):
        self.change(dn, pwdAccountLockedTime=[])

    @contextmanager
    def hiding(self, dn, what):
        name = {"status": "pwdAccountLockedTime"}.get(what, what)
        self.restart(deny=[f'dn="{dn}" attrs={name}'])
        yield
        self.restart()


class Samba(Server):
    """Its ports are fixed, so it needs root and a network namespace with loopback alone."""
    admin, reader = "Administrator@corp.test", "reader@corp.test"
    port, url, plain_url = 636, "ldaps://127.0.0.1", "ldap://127.0.0.1"
    admin_url = url

    def set_up(self):
        assert len(call("ip", "-o", "link", "show", "up").splitlines()) == 1, Samba.__doc__
        folder, self.conf = self.folder, self.folder / "etc/smb.conf"
        self.conf.parent.mkdir()
        self.conf.touch()
        settings = {"server services": "ldap", "interfaces": "127.0.0.1",
                    "bind interfaces only": "yes", "log file": folder / "log",
                    "pid directory": folder, "ncalrpc dir": folder / "rpc", "ldb:nosync": "true",
                    "tls cafile": self.ca, "tls certfile": folder / "server.pem",
                    "tls keyfile": folder / "server.key"}
        call("samba-tool", "domain", "provision", "-s", self.conf, "--targetdir", folder,
             "--realm=CORP.TEST", "--domain=CORP", "--host-name=dc", "--host-ip=127.0.0.1",
             "--dns-backend=NONE", "--adminpass", PASSWORD,
             *(f"--option={name}={value}" for name, value in settings.items()))
        self.command = ["samba", "--foreground", "--no-process-group", "--model=single",
                        "-s", self.conf]
        self.start()
        self.reader_dn = self.user("reader", f"cn=Users,{SUFFIX}", userAccountControl=512,
                                   unicodePwd=f'"{PASSWORD}"'.encode("utf-16-le"))

    @staticmethod
    def person(name):
        return dict(objectClass="user", userPrincipalName=f"{name}@corp.test", sn=name,
                    sAMAccountName=name, mail=f"{name}@corp.test", userAccountControl=544)

    def group(self, name, members=(), under=None):
        return self.add(f"cn={name},{under or self.base}", objectClass="group",
                        member=list(members))

    def key(self, dn):
        return str(uuid.UUID(bytes_le=self.get(dn, "objectGUID")))

    def rid(self, dn):
        return struct.unpack("<I", self.get(dn, "objectSid")[-4:])[0]

    def disable(self, dn):
        self.change(dn, userAccountControl=546)

    def enable(self, dn):
        self.change(dn, userAccountControl=544)

    def hiding(self, dn, what):
        return self.denying(dn, {"status": "User-Account-Control"}.get(what, what))

    @contextmanager
    def denying(self, dn, attribute=None, rights="LC"):
        """Meanwhile the reader may not read that attribute, or else lacks these rights."""
        rule = f"D;CI;{rights};"
        if attribute:
            guid = self.get(f"cn={attribute},cn=Schema,cn=Configuration,{SUFFIX}", "schemaIDGUID")
            rule = f"OD;;RP;{uuid.UUID(bytes_le=guid)}"
        before, reader = self.get(dn, "nTSecurityDescriptor"), self.get(self.reader_dn, "objectSid")
        after = call("/usr/bin/python3", "-Ic", ADD_RULE, before.hex(), reader.hex(), rule)
        self.change(dn, nTSecurityDescriptor=bytes.fromhex(after))
        yield
        self.change(dn, nTSecurityDescriptor=before)


class Dirsrv(Server):
    """389 Directory Server as `dscreate` installs it, with its sample entries and their rights.

    The installer listens on all addresses, so it needs a network namespace with loopback alone.
    """
    admin, reader = "cn=Directory Manager", f"cn=reader,{SUFFIX}"
    port, url, admin_url = 636, "ldaps://localhost", "ldap://127.0.0.1"
    people, groups = f"ou=people,{SUFFIX}", f"ou=groups,{SUFFIX}"

    def set_up(self):
        assert len(call("ip", "-o", "link", "show", "up").splitlines()) == 1, Dirsrv.__doc__
        folder, paths = self.folder, "share/dirsrv/inf/defaults.inf"
        for name in "config", "schema":
            shutil.copytree(f"/etc/dirsrv/{name}", folder / "etc/dirsrv" / name)
        for name in "share/dirsrv/inf", "bin", "tmp":
            (folder / name).mkdir(parents=True)
        (folder / paths).write_text(
            re.sub(r"= (/(etc|var|run|dev|tmp)|/usr/\S*slapd-)", rf"= {folder}\1",
                   Path("/usr", paths).read_text())
            .replace("with_systemd = 1", "with_systemd = 0").replace("= dirsrv", "= root"))
        # The installer calls this program also on a host without systemd.
        (folder / "bin/systemd-detect-virt").symlink_to("/bin/true")
        (folder / "answers").write_text(
            "[general]\nfull_machine_name = localhost\nstart = False\nselinux = False\n"
            f"[slapd]\nroot_password = {PASSWORD}\n"
            f"[backend-userroot]\nsuffix = {SUFFIX}\nsample_entries = yes\n", encoding="utf-8")
        # The installer waits until its daemon is reaped, which the shell does as process 1.
        call("unshare", "--pid", "--fork", "--mount-proc", "--kill-child", "bash", "-c",
             "dscreate from-file answers; exit $?", cwd=folder,
             env=os.environ | {"PREFIX": folder, "PATH": f"{folder}/bin:{os.environ['PATH']}"})
        self.ca = folder / "etc/dirsrv/ssca/ca.crt"
        # Without -i the server takes /dev/null as its pid file, and changes that file's mode.
        self.command = ["ns-slapd", "-d", "0", "-D", folder / "etc/dirsrv/slapd-localhost",
                        "-i", folder / "pid"]
        self.start()
        self.add(self.reader, objectClass="person", sn="-", userPassword=PASSWORD)

    @staticmethod
    def person(name):
        """These are the attributes of `dsidm user create`, and an address."""
        return dict(objectClass=["nsPerson", "nsAccount", "nsOrgPerson", "posixAccount"], uid=name,
                    displayName=name, uidNumber=1, gidNumber=1, homeDirectory="/",
                    mail=f"{name}@corp.test")

    def group(self, name, members=(), under=None):
        return self.add(f"cn={name},{under or self.groups}", objectClass="groupOfNames",
                        member=list(members))

    def key(self, dn):
        return self.get(dn, "nsUniqueId").decode()

    def disable(self, dn):
        self.change(dn, nsAccountLock="true")

    @contextmanager
    def rule(self, verb, attributes, dn=SUFFIX):
        """Meanwhile the reader is allowed or denied these attributes, at and below the entry."""
        aci = (f'(targetattr="{attributes}")(version 3.0; acl "Rollcall"; '
               f'{verb} (read, search, compare) userdn="ldap:///{self.reader}";)')
        self.change(dn, "add", aci=aci)
        yield
        self.change(dn, "delete", aci=aci)
