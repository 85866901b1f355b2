#!/usr/bin/env python3
"""Does a kubelet's work for one pod of the API server, with podman, in the current folder.

    pod.py start NAME PORT    mounts its volumes, runs its containers, and publishes its Service
    pod.py mount NAME         writes its Secrets again
    pod.py probe NAME [TIME]  asks its probes, and if they pass, reports the pod as ready since TIME
    pod.py job NAME           runs a Job's pod to its end, and reports the result
"""
import base64
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path


def run(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def get(*what):
    return json.loads(run("kubectl", "get", "-o", "json", *what))


def read_secret(name):
    return {key: base64.b64decode(value) for key, value in get("secret", name)["data"].items()}


def write_secret(folder, secret):
    """The files are links through `..data`, which is replaced in one step."""
    version = Path(tempfile.mkdtemp(prefix="..", dir=folder))
    version.chmod(0o2755)
    for key, value in read_secret(secret["secretName"]).items():
        (version / key).write_bytes(value)
        (version / key).chmod(secret["defaultMode"])
        if not (folder / key).is_symlink():
            (folder / key).symlink_to(f"..data/{key}")
    (folder / "..new").symlink_to(version.name)
    (folder / "..new").rename(folder / "..data")


def mount(pod):
    folders = {}
    for volume in pod["spec"]["volumes"]:
        claim = volume.get("persistentVolumeClaim", {}).get("claimName")
        empty = volume.get("emptyDir", {})
        is_memory = empty.get("medium") == "Memory"
        name = claim or f"{pod['metadata']['uid']}-{volume['name']}"
        folder = Path("memory" if is_memory else "volumes", name).absolute()
        folder.mkdir(parents=True, exist_ok=True)
        if is_memory and not folder.is_mount():
            size = empty.get("sizeLimit", "1Gi").removesuffix("i")
            run("mount", "-t", "tmpfs", "-o", f"size={size}", "memory", folder)
        os.chown(folder, 0, pod["spec"]["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        if "secret" in volume:
            write_secret(folder, volume["secret"])
        folders[volume["name"]] = folder
    return folders


def variables(pod, container):
    found = {}
    for source in container.get("envFrom", []):
        for key, value in read_secret(source["secretRef"]["name"]).items():
            found[key] = value.decode()
    for entry in container["env"]:
        if source := entry.get("valueFrom", {}).get("configMapKeyRef"):
            found[entry["name"]] = run("kubectl", "get", "configmap", source["name"],
                                       f"--ignore-not-found={source['optional']}",
                                       f"--output=jsonpath={{.data.{source['key']}}}")
        elif "valueFrom" in entry:
            label = entry["valueFrom"]["fieldRef"]["fieldPath"].split("'")[1]
            found[entry["name"]] = pod["metadata"]["labels"][label]
        else:
            found[entry["name"]] = re.sub(
                r"\$\$|\$\((\w+)\)", lambda m: found[m[1]] if m[1] else "$", entry["value"])
    return found


def arguments(pod, container, folders):
    ids, rights = pod["spec"]["securityContext"], container["securityContext"]
    yield f"--user={ids['runAsUser']}:{ids['runAsGroup']}"
    yield f"--group-add={ids['fsGroup']}"
    yield f"--read-only={rights['readOnlyRootFilesystem']}"
    yield f"--cap-drop={','.join(rights['capabilities']['drop'])}"
    yield from ["--read-only-tmpfs=false", "--security-opt=no-new-privileges", "--pull=never"]
    for name, value in variables(pod, container).items():
        yield f"--env={name}={value}"
    for at in container.get("volumeMounts", []):
        mode = "ro" if at.get("readOnly") else "rw"
        yield f"--volume={folders[at['name']]}:{at['mountPath']}:{mode}"
    yield from [container["image"], *container["args"]]


def port_of(pod, name):
    ports = pod["spec"]["containers"][0]["ports"]
    return next(port["containerPort"] for port in ports if port["name"] == name)


def network(pod, port):
    """A pod has a name and a published port only through the Services that select it."""
    yield "--network=pods"
    for service in get("services")["items"]:
        name, spec = service["metadata"]["name"], service["spec"]
        if not spec["selector"].items() <= pod["metadata"]["labels"].items():
            continue
        if spec["clusterIP"] != "None":
            yield f"--publish=127.0.0.1:{port}:{port_of(pod, spec['ports'][0]['targetPort'])}"
        elif name == pod["spec"]["subdomain"] and spec.get("publishNotReadyAddresses"):
            namespace = pod["metadata"]["namespace"]
            yield f"--network-alias={pod['spec']['hostname']}.{name}.{namespace}.svc"


def start(pod, port):
    folders = mount(pod)
    run("chmod", "-R", "g+rwX", folders["data"])  # as fsGroup does
    for container in pod["spec"].get("initContainers", []):
        run("podman", "run", "--rm", "--network=none", *arguments(pod, container, folders))
    [container] = pod["spec"]["containers"]
    run("podman", "run", "--detach", f"--name={pod['metadata']['name']}",
        f"--label=uid={pod['metadata']['uid']}", *network(pod, port),
        *arguments(pod, container, folders))


def report(pod, **status):
    run("kubectl", "patch", "pod", pod["metadata"]["name"], "--subresource=status",
        "--patch", json.dumps({"status": status}))


def job(pod):
    [container] = pod["spec"]["containers"]
    code = subprocess.call(
        ["podman", "run", "--rm", "--network=pods", *arguments(pod, container, {})])
    report(pod, phase="Failed" if code else "Succeeded")
    sys.exit(code)


def probe(pod, since="2020-01-01T00:00:00Z"):
    """By default, minReadySeconds has long passed."""
    [container] = pod["spec"]["containers"]
    name = pod["metadata"]["name"]
    address = run("podman", "inspect", "--type=container", name,
                  "--format={{.NetworkSettings.Networks.pods.IPAddress}}").strip()
    for kind in container.keys() & {"startupProbe", "livenessProbe", "readinessProbe"}:
        request = container[kind]["httpGet"]
        run("curl", "-fsS", "--noproxy", "*", "--max-time", "30",
            f"http://{address}:{port_of(pod, request['port'])}{request['path']}")
    report(pod, phase="Running", podIP=address, podIPs=[{"ip": address}],
           conditions=[{"type": "Ready", "status": "True", "lastTransitionTime": since}])


if __name__ == "__main__":
    verbs = {"start": start, "mount": mount, "probe": probe, "job": job}
    verbs[sys.argv[1]](get("pod", sys.argv[2]), *sys.argv[3:])
