import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../src/core/model/model';
import { isActiveChange, selectorOfId } from '../../../src/core/model/restoreChoices';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { ensureDebianPackage } from '../../programs/debian';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { IncrementalSite } from '../incremental/support/incrementalSite';
import { PASSPHRASE } from '../swarm/support/swarmFixture';

const VOLUME = 'volume/node1/shared';
/** `user::rwx`, `user:33:rw-`, `group::r-x`, `mask::rwx` and `other::---`, as Linux stores them. */
const ACL =
  '0200000001000700ffffffff020006002100000004000500ffffffff10000700ffffffff20000000ffffffff';
const SET = `python3 -c 'import os, sys; os.setxattr(sys.argv[1], sys.argv[2], bytes.fromhex(sys.argv[3]))'`;
/** `older` and its file have inherited nothing, because they were there before the default ACL. */
const FILL = String.raw`mkdir older; echo a > older/file; echo b > noted; chown 5 noted; chmod 600 noted
  ${SET} noted user.note 00ff0a
  ${SET} . system.posix_acl_access ${ACL}; ${SET} . system.posix_acl_default ${ACL}
  mkdir newer; echo c > $'newer/\xff'; ln -s noted link`;
const DESCRIBE = `find . ! -type l -exec python3 -c '
import os, sys
for path in sorted(sys.argv[1:]):
  names = sorted(name for name in os.listxattr(path) if not name.startswith("security."))
  print(ascii(path), oct(os.stat(path).st_mode), [(name, os.getxattr(path, name).hex()) for name in names])' {} +`;

describe('ACLs and extended attributes', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let folder: string;
  let backup: SourceRef;
  let original: string;
  const inVolume = (script: string) => site.inVolume('shared', script);
  const inFolder = (script: string) => run('bash', ['-ec', script], { cwd: folder });
  const choose = (id: string, more: RestoreChoices = {}) => ({
    choices: { only: [selectorOfId(id)], conflict: 'replace' as const, ...more },
  });
  const loseVolume = () => site.engine.docker('volume', 'rm', 'shared');

  before(async () => {
    await ensureDebianPackage('python3', 'python3', noLog);
    site = await IncrementalSite.make();
    folder = join(site.fixture.folder, 'shared');
    await mkdir(folder);
    await inFolder(FILL);
    original = await inVolume(`${FILL}; ${DESCRIBE}`);
    assert.match(original, /posix_acl_default[^]*user\.note/);
    await site.engine.docker('create', '--network=none', `-v${folder}:/shared`, 'shell:1', 'true');
    site.configure({ incremental: false, folders: { include: [folder] } });
    backup = await site.fixture.backUp(site.cluster);
  });
  after(() => site.remove());

  it('come back with a volume from one file, which then needs no restore', async () => {
    await loseVolume();
    await site.fixture.restore(backup, site.cluster, choose(VOLUME));
    assert.equal(await inVolume(DESCRIBE), original);
    const { changes = [] } = await site.fixture.plan(backup, site.cluster, choose(VOLUME));
    assert.deepEqual(changes.filter(isActiveChange), []);
  });

  it('come back with a mounted folder', async () => {
    await inFolder(`rm -r ./*; ${SET} . system.posix_acl_default 02000000`);
    await site.fixture.restore(backup, site.cluster, choose(`folder/node1${folder}`));
    assert.equal(await inFolder(DESCRIBE), original);
  });

  it('come back with chosen files', async () => {
    await inVolume('rm -r noted older newer');
    await site.fixture.restore(backup, site.cluster, choose(`${VOLUME}/`));
    assert.equal(await inVolume(DESCRIBE), original);
  });

  it('come back from the export of an incremental backup', async () => {
    site.configure({});
    const { manifest } = await site.backUp();
    const at = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    const encryption = { passphrase: { env: 'KEY' } };
    await at.configure({ prod: { system: 'swarm', host: site.engine.host, encryption } });
    const path = join(site.fixture.folder, 'export.swarm.tar.gpg');
    await at.json(['export', manifest.id, path]);
    await loseVolume();
    await site.fixture.restore({ kind: 'file', path }, site.cluster, choose(VOLUME));
    assert.equal(await inVolume(DESCRIBE), original);
  });

  it('are left out of a restore that accepts their loss', async () => {
    await loseVolume();
    const accept = ['swarm.attributesLost'];
    await site.fixture.restore(backup, site.cluster, choose(VOLUME, { accept }));
    assert.doesNotMatch(await inVolume(DESCRIBE), /posix_acl|user\.note/);
    assert.equal(await inVolume('cat noted'), 'b\n');
  });
});
