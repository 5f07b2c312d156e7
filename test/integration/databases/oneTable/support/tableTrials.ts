/* What the restore of one table must pass, on every server. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensureSamples } from '../../../../programs/databases/samples';
import { startProcess, type RunningProcess } from '../../../../programs/processes';
import { useQuickResticKeys } from '../../../../programs/storage/restic';
import { waitFor } from '../../../../programs/wait';
import { recordEngine } from '../../../../support/bystanders/docker';
import { changesOnly, type Recording } from '../../../../support/bystanders/watch';
import { pickScenarios, testsAllCrashes } from '../../../../support/crash/points';
import { leftoverIds } from '../../../swarm/support/adapterFixture';
import { DatabaseMachine } from '../../support/databaseMachine';
import { KillingProxy, killPointsOf, type KillPoint } from './killingProxy';
import { DEFINITIONS, type Sample } from './samples';

const DB = 'shop-db-1';
const STAGING = 'staging-db-1';
const PATIENCE = { timeoutMs: 180_000 };

/** Each project has its own password, for all accounts. */
async function startProject(at: DatabaseMachine, sample: Sample, project: string): Promise<void> {
  const password = `secret-of-${project}`;
  const db = {
    image: sample.image,
    environment: { ...sample.variables(password), PASSWORD: password },
    volumes: [`db:${sample.folder}`],
  };
  const app = { image: 'shell:1', command: ['sleep', '99999'], depends_on: ['db'] };
  await at.machine.up(project, JSON.stringify({ services: { db, app }, volumes: { db: {} } }));
  await at.until(`${project}-db-1`, sample.ready);
  await at.exec(`${project}-db-1`, sample.addClerk);
}

const marksIn = (text: string): string[] => text.match(/mark-\d+-\d+/g) ?? [];

function goBackIn(printed: string): string[] {
  const [command] =
    /restore\s+\S+\s+(--\S+\s+\S+\s+)*--go-back/.exec(printed) ?? assert.fail(printed);
  return command.split(/\s+/);
}

const rowsIn = (state: string) => state.split(DEFINITIONS)[0];

/** Adds the trials to the calling suite. They build on each other. */
export function tableTrials(sample: Sample): void {
  useQuickResticKeys();
  const database = `dump/${DB}/${sample.type}/shop`;
  const table = ['--only', `${database}/${sample.table}`];
  const replace = [...table, '--conflict', 'replace'];
  let at: DatabaseMachine;
  let proxy: KillingProxy;
  let writer: RunningProcess;
  let isWriterNeeded = true;
  let backup: string;
  let source: string;
  let damaged: string;
  let starts: string;
  let goBack: string[];
  let killPoints: KillPoint[];
  let loadStep: number;

  const docker = (...args: string[]) => at.machine.engine.docker(...args);
  const state = (container = DB) => at.exec(container, sample.print);
  const readStarts = () =>
    docker('inspect', '--format', '{{.State.Status}} {{.State.StartedAt}}', DB, 'shop-app-1');
  const lastWrite = () => Number(/(\d+)\n\d*$/.exec(writer.output())?.[1] ?? 0);

  async function record(): Promise<Recording> {
    const recording = await recordEngine(at.machine.engine, ['shop_db']);
    const described = sample.describe === undefined ? '' : await at.exec(DB, sample.describe);
    for (const [, name = '', value = ''] of described.matchAll(/^(.*?)\t(.*)$/gm))
      recording[name] = value;
    return recording;
  }

  const changesOnlyTable = (operation: () => Promise<void>) =>
    changesOnly({ changes: [`shop.${sample.table}`] }, record, operation);

  function startScript(script: string): RunningProcess {
    const { cli, host } = at.machine.engine;
    return startProcess(cli, ['--host', host, 'exec', DB, 'sh', '-c', script]);
  }

  /** Each confirmed row must be in the server after the restore, or come back with the safety backup. */
  async function restoreWhileAdding(selection: string[]): Promise<void> {
    const readMarks = async () => marksIn(await at.exec(DB, sample.printMarks));
    await at.exec(DB, 'touch /tmp/adding');
    const adder = startScript(sample.adder);
    const untilNextMark = () => {
      const known = marksIn(adder.output()).length;
      return waitFor('a row', () => marksIn(adder.output())[known], PATIENCE);
    };
    const first = await untilNextMark();
    const printed = await at.restore(backup, ...selection);
    await untilNextMark();
    await at.exec(DB, 'rm /tmp/adding');
    await waitFor('the last row', () => adder.ended() || undefined, PATIENCE);
    const inServer = await readMarks();
    assert.ok(!inServer.includes(first));
    const { code, out, err } = await at.cli.run([...goBackIn(printed), '--yes']);
    assert.equal(code, 0, err + out);
    const found = [...inServer, ...(await readMarks())];
    const lost = marksIn(adder.output()).filter((mark) => !found.includes(mark));
    assert.deepEqual(lost, []);
  }

  async function untilNextWrite(): Promise<void> {
    const known = lastWrite();
    await waitFor('a write', () => lastWrite() > known || undefined, {
      ...PATIENCE,
      giveUp: () => (writer.ended() ? writer.output().slice(-500) : undefined),
    });
  }

  async function restoreUntil(point: KillPoint): Promise<void> {
    const { child, result } = at.cli.start(['restore', backup, '--yes', ...replace]);
    proxy.beginRun({ ...point, kill: () => child.kill('SIGKILL') });
    const { code, out, err } = await result;
    assert.equal(code, null, err + out);
    // What the server has received may still take effect.
    const execId = point.moment === 'before' ? undefined : proxy.steps[point.step]?.execId;
    proxy.beginRun();
    if (execId === undefined) return;
    const hasEnded = async () =>
      !(await docker('inspect', '--format', '{{.ExecIDs}}', DB)).includes(execId) || undefined;
    await waitFor('the end of the last command', hasEnded, PATIENCE);
  }

  before(async () => {
    at = await DatabaseMachine.make(sample.image);
    const { engine, site } = at.machine;
    await startProject(at, sample, 'shop');
    await docker('cp', await ensureSamples(), `${DB}:/samples`);
    await at.exec(DB, sample.fill);
    const containerId = (await docker('inspect', '--format', '{{.Id}}', DB)).trim();
    const socket = join(site.folder, 'proxy.sock');
    proxy = new KillingProxy(engine.host, containerId);
    await proxy.listen(socket);
    await at.configure({ host: `unix://${socket}` });
    writer = startScript(sample.writer);
    await untilNextWrite();
    source = await state();
    starts = await readStarts();
    backup = await at.backUp();
  });
  afterEach(() => (isWriterNeeded ? untilNextWrite() : undefined));
  after(async () => {
    await at.remove();
    await writer.stop();
    proxy.close();
  });

  it('comes back after it was dropped, with its definition and its rights', async () => {
    await at.exec(DB, sample.drop);
    await at.restore(backup, ...table);
    assert.equal(await state(), source);
    await at.exec(DB, sample.read);
  });

  it('gets its rows replaced, and nothing else changes', async () => {
    if (sample.changeOthers !== undefined) await at.exec(DB, sample.changeOthers);
    await at.exec(DB, sample.damage);
    damaged = await state();
    assert.notEqual(rowsIn(damaged), rowsIn(source));
    proxy.beginRun();
    const changed = await changesOnlyTable(async () => {
      goBack = goBackIn(await at.restore(backup, ...replace));
    });
    assert.equal(changed.length, sample.describe === undefined ? 0 : 1);
    killPoints = killPointsOf(proxy.steps);
    loadStep = proxy.steps.findIndex(({ isLoad }) => isLoad);
    assert.equal(await state(), source);
  });

  it('goes back with the printed command', async () => {
    await changesOnlyTable(async () => {
      const { code, out, err } = await at.cli.run([...goBack, '--yes']);
      assert.equal(code, 0, err + out);
    });
    assert.equal(await state(), damaged);
    assert.equal(await leftoverIds(at.machine.engine), '');
  });

  it('is the old or the new table after a kill, and the next restore works', async function () {
    if (testsAllCrashes()) this.timeout(0);
    const inLoad = killPoints.filter(
      ({ step, moment }) => step === loadStep && typeof moment === 'number',
    );
    assert.equal(inLoad.length, 3);
    const points = testsAllCrashes() ? killPoints : pickScenarios(inLoad);
    for (const point of points) {
      await restoreUntil(point);
      const left = await state();
      assert.ok([damaged, source].map(rowsIn).includes(rowsIn(left)), JSON.stringify(point));
      const isLast = point === points.at(-1);
      // Then the next run meets what this one has left behind, and has to get further.
      if (left === damaged && !isLast) continue;
      await at.restore(backup, ...replace);
      assert.equal(await state(), source);
      if (isLast) break;
      await at.exec(DB, sample.damage);
      damaged = await state();
    }
    // If the killed run had finished its load, the last restore had nothing to do, and cleaned nothing up.
    const { out, err } = await at.cli.run(['repair', 'shop', '--clean-up']);
    assert.equal(await leftoverIds(at.machine.engine), '', err + out);
    console.log(`      killed at ${points.length} of ${killPoints.length} points`);
  });

  // For PostgreSQL, goingBack and tableOfLargeServer show this.
  if (sample.type !== 'postgres')
    it('comes back from an incremental, encrypted backup', async () => {
      await at.configureIncremental();
      const incremental = await at.backUp();
      await at.exec(DB, sample.damage);
      await at.restore(incremental, ...replace);
      assert.equal(await state(), source);
    });

  it('goes into staging with its database, and staging keeps its passwords', async () => {
    await startProject(at, sample, 'staging');
    await at.restore(backup, '--only', database, '--into', 'staging');
    assert.equal(await state(STAGING), source);
    await at.exec(STAGING, sample.read);
    const asInProduction = at.exec(STAGING, `PASSWORD=secret-of-shop; ${sample.read}`);
    await assert.rejects(asInProduction, /authentication failed|access denied/i);
  });

  it('loses no confirmed write to the table that it replaces', () => restoreWhileAdding(replace));

  it('has cost no write to another table, and restarted no container', async () => {
    const confirmed = lastWrite();
    assert.equal(Number(await at.exec(DB, `set ${confirmed}; ${sample.countWrites}`)), confirmed);
    assert.equal(await readStarts(), starts);
  });

  it('loses no confirmed write to the database that it replaces', async () => {
    // That writer ends at its first error.
    isWriterNeeded = false;
    const [, definitions] = (await state()).split(DEFINITIONS);
    await restoreWhileAdding(['--only', database]);
    assert.equal((await state()).split(DEFINITIONS)[1], definitions);
  });
}
