import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../../src/core/model/model';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import { ensureDebianPackage } from '../../../programs/debian';
import { noLog } from '../../../programs/log';
import { run } from '../../../programs/processes';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { PASSPHRASE } from '../../swarm/support/swarmFixture';
import { IncrementalSite } from './incrementalSite';

const FILL = String.raw`
  mkdir -p a/b/c empty $'odd\xff'; echo deep > a/b/c/file; echo other > a/b/other
  head -c 300K /dev/urandom > a/first; ln a/first second; : > none; ln -s $'to\xfe' link
  echo long > a/$(printf 'n%.0s' {1..200}); echo odd > $'odd\xff/\xe2\x82'; echo u > 'a/u "*'
  mkfifo pipe; mknod whiteout c 0 0; mknod $'null\xfd' c 1 3
  echo tool > tool; chown 3000000:7 tool; chmod 4751 tool; setfattr -n user.note -v x tool
  setfattr -n security.capability -v 0x0100000200200000000000000000000000000000 tool
  touch -d '2020-01-01 00:00:00.7' tool; chown 70:71 . a/b; chmod 2750 . a/b`;
export const DESCRIBE = `export LC_ALL=C
  find . -exec stat -c '%N %F %a %u:%g %h %t:%T %Y' {} + | sort
  find . -type f -exec sha256sum {} + | sort
  getfattr -n security.capability tool`;
export const ODD = 'volume/node1/odd';
export const DATA = 'volume/node1/data';

export const only = (...ids: string[]): RestoreChoices => ({
  only: ids.map((id) => ({ kind: id.split('/')[0] ?? '', name: id.replace(/^\w+\//, '') })),
  conflict: 'replace',
});

export type BackedUpSite = Awaited<ReturnType<typeof makeBackedUpSite>>;

/** Backs up two volumes, a mounted folder and file, and a dump of the container `db`. Call `site.remove` at the end. */
export async function makeBackedUpSite({ hasDefaults = false } = {}) {
  await ensureDebianPackage('attr', 'setfattr', noLog);
  const site = await IncrementalSite.make();
  const machine = join(site.fixture.folder, 'machine');
  const onMachine = (script: string) => run('bash', ['-ec', script], { cwd: machine });
  await mkdir(join(machine, 'app', 'cache'), { recursive: true });
  await onMachine('echo page > app/page; echo old > app/cache/x; echo conf > one.conf');
  const original = await site.inVolume('odd', `${FILL}\n${DESCRIBE}`);
  await site.inVolume('data', 'echo one > rows; touch -d 2020-01-01 rows');
  await site.engine.docker(
    ...['run', '-d', '--name=db', '--stop-timeout=0', '--network=none', '-v', 'data:/data'],
    ...['-v', `${machine}/app:/app`, '-v', `${machine}/one.conf:/one.conf`],
    ...['-l', 'cluster-backup.dump=echo dumped', '-l', 'cluster-backup.load=cat > /loaded'],
    ...['shell:1', 'sleep', '9999'],
  );
  site.cluster.hasDefaults = hasDefaults;
  site.configure({ folders: { include: [machine], exclude: ['cache/'] } });
  const backup = await site.backUp({ mode: 'live' });
  const at = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
  const encryption = { passphrase: { env: 'KEY' } };
  await at.configure({ prod: { system: 'swarm', host: site.engine.host, encryption } });
  return {
    site,
    at,
    backup,
    /** The output of `DESCRIBE` for the volume `odd`. */
    original,
    /** The folder that contains the mounted folder and file. */
    machine,
    onMachine,
    plan: (choices: RestoreChoices, ref: SourceRef = backup.ref) =>
      site.fixture.plan(ref, site.cluster, { choices }),
    restore: (choices: RestoreChoices, ref: SourceRef = backup.ref) =>
      site.fixture.restore(ref, site.cluster, { choices }),
    inRepository: (name: string) =>
      join(site.backups, 'restic', backup.data.repositories[0]?.name ?? '', name),
  };
}
