"""OpenStack Swift with its S3 interface, all of it in one process: python3 s3Server.py FOLDER PORT

S3_KEY_ID (ACCOUNT:USER) and S3_SECRET are the credentials that it takes. It prints "ready" when it listens.
"""

import os
import sys

import eventlet
from swift.common.utils import eventlet_monkey_patch

eventlet_monkey_patch()

from eventlet import wsgi  # noqa: E402
from swift.common import storage_policy, utils  # noqa: E402
from swift.common.ring import RingBuilder  # noqa: E402
from swift.common.wsgi import SwiftHttpProtocol, loadapp  # noqa: E402
from swift.obj import diskfile  # noqa: E402

folder, port = sys.argv[1], int(sys.argv[2])
account, user = os.environ["S3_KEY_ID"].split(":")
HERE = "127.0.0.1"

COMMON = f"""
[DEFAULT]
devices = {folder}
swift_dir = {folder}
mount_check = false
log_level = ERROR
disk_chunk_size = 1048576
network_chunk_size = 1048576
object_chunk_size = 1048576
client_chunk_size = 1048576
"""

BEHIND = """
[pipeline:main]
pipeline = server
[app:server]
use = egg:swift#{kind}
keep_cache_size = 1000000000000
keep_cache_private = true
"""

IN_FRONT = f"""
[pipeline:main]
pipeline = catch_errors gatekeeper s3api tempauth bulk slo proxy-server
[filter:catch_errors]
use = egg:swift#catch_errors
[filter:gatekeeper]
use = egg:swift#gatekeeper
[filter:s3api]
use = egg:swift#s3api
max_upload_part_num = 10000
[filter:tempauth]
use = egg:swift#tempauth
user_{account}_{user} = {os.environ["S3_SECRET"]} .admin
[filter:bulk]
use = egg:swift#bulk
[filter:slo]
use = egg:swift#slo
max_manifest_segments = 10000
[app:proxy-server]
use = egg:swift#proxy
account_autocreate = true
"""


class NoCache:
    """Stands where a memcached would: the login by S3 insists on one."""

    def get(self, *_, **__):
        return None

    def set(self, *_, **__):
        pass

    delete = set


def written(name, text):
    path = os.path.join(folder, name)
    with open(path, "w") as file:
        file.write(text)
    return path


def ring(kind, at):
    """Says that all of a kind lies here, once."""
    builder = RingBuilder(1, 1, 0)
    address = {"ip": HERE, "port": at, "replication_ip": HERE, "replication_port": at}
    builder.add_dev({"region": 1, "zone": 1, "device": "disk", "weight": 1, "meta": "", **address})
    builder.rebalance()
    builder.get_ring().save(os.path.join(folder, f"{kind}.ring.gz"))


def serve(kind, socket, config, wrap=lambda app: app):
    app = wrap(loadapp(written(f"{kind}.conf", COMMON + config), global_conf={"log_name": kind}))
    pool = eventlet.GreenPool(200)
    return eventlet.spawn(
        wsgi.server, socket, app, protocol=SwiftHttpProtocol, log_output=False, custom_pool=pool
    )


def with_cache(app):
    return lambda env, start: app({**env, "swift.cache": NoCache()}, start)


# What a test stored has to outlive no power cut.
diskfile.fsync = diskfile.fsync_dir = lambda *_: None
os.makedirs(os.path.join(folder, "disk"), exist_ok=True)
utils.SWIFT_CONF_FILE = written("swift.conf", "[swift-hash]\nswift_hash_path_suffix = test\n")
utils.validate_hash_conf()
storage_policy.reload_storage_policies()

behind = {kind: eventlet.listen((HERE, 0)) for kind in ("account", "container", "object")}
for kind, socket in behind.items():
    ring(kind, socket.getsockname()[1])
for kind, socket in behind.items():
    serve(kind, socket, BEHIND.format(kind=kind))
proxy = serve("proxy", eventlet.listen((HERE, port)), IN_FRONT, with_cache)
print("ready", flush=True)
proxy.wait()
