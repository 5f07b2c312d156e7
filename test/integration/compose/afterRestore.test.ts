import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { mock } from 'node:test';
import type { RestoreResult } from '../../../src/core/operations/restore/preparedRestore';
import { PodmanAwareEngine } from '../../../src/systems/docker/podman/podmanEngine';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { DatabaseMachine } from '../databases/support/databaseMachine';

const IDLE = 'trap exit TERM; sleep 1000 & wait';
/** It gives up a second after its start, if it finds this file. */
const STORE = `[ ! -e /data/torn ] || { sleep 1; exit 2; }; ${IDLE}`;
const CHECK = '[ ! -e /data/torn ] || [ -e /dev/shm/warm ] || { echo torn index $TOKEN; exit 1; }';
const REPLACE = ['--conflict', 'replace'];

const service = (script: string, more = '') =>
  `{ image: 'shell:1', network_mode: none, command: [sh, -c, '${script}'], volumes: ['data:/data'], ${more} }`;

describe('After a restore of data', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  const docker = (...args: string[]) => at.machine.engine.docker(...args);
  const up = (...services: string[]) =>
    at.machine.up('shop', `services: { ${services.join(', ')} }\nvolumes: { data: {} }`);

  beforeEach(async () => {
    at = await DatabaseMachine.make();
    await at.configure({ databases: false });
  });
  afterEach(() => at.remove());

  it('only the container that crashes is a problem, and a paused one is paused', async () => {
    await up(
      `store: ${service(STORE)}`,
      `app: ${service(`! rm /data/early || exit 1; ${IDLE}`, 'restart: always')}`,
      `job: ${service(`[ ! -e /data/torn ] || exit 0; ${IDLE}`)}`,
      `mailer: ${service(IDLE)}`,
    );
    await at.exec('shop-store-1', 'sleep 1; touch /data/torn /data/early');
    const backup = await at.backUp();
    await at.exec('shop-store-1', 'rm /data/torn');
    await docker('pause', 'shop-mailer-1');
    const { code, out } = await at.tryRestore(
      backup,
      '--only',
      'volume/shop_data',
      '--json',
      ...REPLACE,
    );
    assert.equal(code, 4, out);
    assert.deepEqual(out.match(/"problem": "[^:]*/g), ['"problem": "It ended with exit code 2']);
    assert.equal(await docker('inspect', '-f', '{{.State.Status}}', 'shop-mailer-1'), 'paused\n');
  });

  it('a crash soon after a passed health check is a problem', async () => {
    const script = `[ ! -e /data/torn ] || { until [ -e /dev/shm/checked ]; do sleep 0.1; done; sleep 1; exit 2; }; ${IDLE}`;
    const check = `healthcheck: { test: 'sleep 3; touch /dev/shm/checked', interval: 1s }`;
    await up(`store: ${service(script, check)}`);
    await at.exec('shop-store-1', 'sleep 1; touch /data/torn');
    const backup = await at.backUp();
    await at.exec('shop-store-1', 'rm /data/torn');
    const { code, out } = await at.tryRestore(backup, '--json', ...REPLACE);
    assert.equal(code, 4, out);
    assert.match(out, /It ended with exit code 2/);
  });

  it('a failed health check is a problem, unless it failed in the backup too', async () => {
    const checked = (test: string) =>
      service(
        IDLE,
        `environment: { TOKEN: a-s3cret-value }, healthcheck: { test: '${test.replaceAll('$', '$$$$')}', interval: 1s, retries: 1 }`,
      );
    await up(`store: ${checked(CHECK)}`, `web: ${checked('true')}`, `old: ${checked('false')}`);
    await waitFor(
      'a failed check',
      async () => (await docker('ps', '-qf', 'health=unhealthy')) || undefined,
      { timeoutMs: 60_000 },
    );
    await at.exec('shop-store-1', 'touch /dev/shm/warm /data/torn');
    const backup = await at.backUp();
    await at.exec('shop-store-1', 'rm /data/torn');
    const { code, out } = await at.tryRestore(backup, '--json', ...REPLACE);
    assert.equal(code, 4, out);
    const { programs = [] } = JSON.parse(out) as RestoreResult;
    assert.deepEqual(
      programs.map(({ id, works, text }) => `${basename(id)} ${works}: ${text}`).sort(),
      [
        'shop-old-1 unknown: It runs, but was unhealthy already before.',
        'shop-store-1 no: It fails its health check (torn index •••): see its log.',
        'shop-web-1 yes: It runs, and is healthy.',
      ],
    );
  });

  it('containers have stopped together but in order, and a healthy one is not watched', async () => {
    const settings = `healthcheck: { test: 'true', interval: 3s }, stop_signal: SIGTERM, stop_grace_period: 60s`;
    const stopping = (steps: string, more = '') =>
      service(`trap "${steps}; exit" TERM; sleep 1000 & wait`, `${settings}, ${more}`);
    const meeting = (own: string, other: string) =>
      stopping(
        `touch /data/${own}; until [ -e /data/${other} ]; do sleep 1; done; echo ${own} >> /data/met`,
        'depends_on: [db]',
      );
    await up(
      `a: ${meeting('a', 'b')}`,
      `b: ${meeting('b', 'a')}`,
      `db: ${stopping('cat /data/met > /met')}`,
    );
    const backup = await at.backUp();
    await at.exec('shop-db-1', 'touch /data/newer');
    at.cli.usesProcesses = false;
    const spy = mock.method(PodmanAwareEngine.prototype, 'json').mock;
    const { code, err } = await at.tryRestore(backup, ...REPLACE).finally(() => spy.restore());
    assert.equal(code, 0, err);
    assert.match(await at.exec('shop-db-1', 'cat /met'), /^(a\nb|b\na)\n$/);
    const looks = spy.calls.filter((call) => call.arguments[0] === '/containers/shop-a-1/json');
    const seen = await Promise.all(looks.map(({ result }) => result));
    const healthy = seen.filter((look) => textAt(look, 'State', 'Health', 'Status') === 'healthy');
    assert.equal(healthy.length, 2, 'the sign, and the last look at all containers');
  });

  it('a load command that has failed is reported until it is finished or gone back', async () => {
    const labels = `labels: { cluster-backup.dump: cat /data/rows, cluster-backup.load: 'cat > /data/rows; ! rm /tmp/full' }`;
    await up(`db: ${service(IDLE, labels)}`);
    await at.exec('shop-db-1', 'echo old > /data/rows');
    const backup = await at.backUp();
    for (const [way, rows] of Object.entries({ '--go-back': 'new\n', '--finish': 'old\n' })) {
      await at.exec('shop-db-1', 'echo new > /data/rows; touch /tmp/full');
      const failed = await at.tryRestore(backup, '--only', 'dump/shop-db-1/dump');
      assert.match(failed.err, /Half\s+restored:\s+dump\/shop-db-1\/dump/);
      await assert.rejects(at.backUp(), /"halfRestored"/);
      const repaired = await at.cli.run(['repair', 'shop', way, '--yes']);
      assert.equal(repaired.code, 0, repaired.err);
      assert.equal(await at.exec('shop-db-1', 'cat /data/rows'), rows);
    }
  });

  it('a load command has run, if its dump was selected as the manual says', async () => {
    const labels = `labels: { cluster-backup.dump: echo old, cluster-backup.load: cat > /data/rows }`;
    await up(`db: ${service(IDLE, labels)}`);
    await at.backUp();
    await runPrinted(at.cli, [printedBlock('docs/databases.md', 'Use your own dump commands')]);
    assert.equal(await at.exec('shop-db-1', 'cat /data/rows'), 'old\n');
  });

  it('a rehearsal has compared the mounted folders and files, and kept the real ones', async () => {
    await at.machine.write({ 'shop/site/a/page': 'old', 'shop/notes': 'old' });
    await up(
      `web: ${service(IDLE).replace("'data:/data'", "'./site:/site', './notes:/notes', './empty:/empty'")}`,
    );
    const inOneFile = await at.backUp();
    await at.configureIncremental();
    const incremental = await at.backUp();
    await at.machine.write({ 'shop/site/a/page': 'new' });
    for (const backup of [inOneFile, incremental]) {
      const { out, err } = await at.cli.run(['verify', backup, '--restore', '--json']);
      assert.match(out, /"folder": 3/, err + out);
    }
    assert.equal(await at.machine.sh('cat shop/site/a/page'), 'new');
  });

  it('a service whose tasks crash or fail their health check is a problem', async () => {
    await at.machine.initSwarm();
    await at.configure({ system: 'swarm', databases: false });
    const options = ['--detach', '--no-resolve-image', '--mount', 'source=data,target=/data'];
    await docker('service', 'create', '--name', 'store', ...options, 'shell:1', 'sh', '-c', STORE);
    const check = ['--health-cmd', CHECK, '--health-interval', '2s', '--health-retries', '3'];
    await docker(
      'service',
      'create',
      '--name',
      'web',
      ...check,
      ...options,
      'shell:1',
      'sh',
      '-c',
      IDLE,
    );
    const taskWith = (filter: string) =>
      waitFor('a task', async () => (await docker('ps', '-qf', filter)).trim() || undefined, {
        timeoutMs: 120_000,
      });
    const task = await taskWith('name=store');
    await at.exec(await taskWith('health=healthy'), 'touch /dev/shm/warm');
    await at.exec(task, 'sleep 1; touch /data/torn');
    const backup = await at.backUp();
    await at.exec(task, 'rm /data/torn');
    const { code, out, err } = await at.tryRestore(backup, ...REPLACE);
    assert.equal(code, 4, err + out);
    assert.match(err + out, /A\s+task\s+has\s+failed/);
    assert.match(err + out, /health\s+check\s+\(torn\s+index\)/);
  });
});
