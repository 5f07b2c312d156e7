import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { selectorOfId } from '../../../src/core/model/restoreChoices';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { ensureDebianPackage } from '../../programs/debian';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { IncrementalSite } from './support/incrementalSite';

const LONG = 'x'.repeat(120);
const FILL = String.raw`mkdir -p a/${LONG} empty; echo deep > a/${LONG}/${LONG}; echo odd > $'a/\xff\n'
  echo owned > owned; chown 4294967294:3000000000 owned; chmod 4751 owned; ln owned a/hard
  echo able > able; setcap cap_net_raw+ep able
  truncate -s 17M a/sparse; echo end >> a/sparse; chown 70:71 a/sparse a; ln a/sparse second
  mkfifo pipe; ln -s ../../outside link; chown -h 5:6 link; chmod 1777 empty; chmod 2750 .
  find . -exec touch -h -d @1600000000 {} +; touch -d @1000000000 a owned`;
const DAMAGE = `rm -r a pipe second; echo newer > able; chown 0:0 owned; chmod 700 . empty; ln -sfn able link`;
const DESCRIBE = String.raw`{ find . -printf '%p %y %m %U:%G %Ts %n %l\n'; find . -type f -exec cksum {} +
  getcap able; du -m a/sparse; } | sort | cat -v`;

describe('Owners, modes, times, hard links, capabilities and holes', () => {
  let site: IncrementalSite;
  let folder: string;
  let backup: SourceRef;
  let original: string;
  const inVolume = (script: string) => site.inVolume('odd', script);
  const inFolder = (script: string) => run('bash', ['-ec', script], { cwd: folder });

  before(async () => {
    await ensureDebianPackage('libcap2-bin', 'setcap', noLog);
    site = await IncrementalSite.make();
    folder = join(site.fixture.folder, 'odd');
    await mkdir(folder);
    await inFolder(FILL);
    original = await inVolume(`${FILL}; ${DESCRIBE}`);
    assert.match(original, /^1\ta\/sparse$/m);
    assert.match(original, /cap_net_raw/);
    await site.engine.docker('create', '--network=none', `-v${folder}:/odd`, 'shell:1', 'true');
    site.configure({ incremental: false, folders: { include: [folder] } });
    backup = await site.fixture.backUp(site.cluster);
  });
  after(() => site.remove());

  async function assertRestored(id: string, inPlace: typeof inVolume) {
    await inPlace(DAMAGE);
    assert.notEqual(await inPlace(DESCRIBE), original);
    const choices = { only: [selectorOfId(id)], conflict: 'replace' as const };
    await site.fixture.restore(backup, site.cluster, { choices, safetyBackup: false });
    assert.equal(await inPlace(DESCRIBE), original);
  }

  it('come back with a volume', () => assertRestored('volume/node1/odd', inVolume));
  it('come back with a mounted folder', () => assertRestored(`folder/node1${folder}`, inFolder));
  it('come back with chosen files', () => assertRestored('volume/node1/odd/', inVolume));
});
