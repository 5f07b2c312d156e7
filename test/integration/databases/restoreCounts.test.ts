import assert from 'node:assert/strict';
import { join } from 'node:path';
import { mock } from 'node:test';
import type { AnyRestorePlan } from '../../../src/core/model/plan';
import { DatabaseStream } from '../../../src/databases/backup/serverBackup';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import {
  HelperContainers,
  type HelperMount,
} from '../../../src/systems/docker/helperContainers/helperContainers';
import { runInThisProcess } from '../cli/support/inThisProcess';
import { leftoverIds } from '../swarm/support/adapterFixture';
import { countRequests } from './support/countRequests';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_DB, startSmallShop } from './support/smallShop';

const READERS = ['read shop_db', 'read shop_files', 'read a path'];
/** The test of an upload, each volume's files, and the load of the server's log. */
const WRITERS = ['no mount', 'write shop_db', 'write shop_files', 'write shop_db'];
/** It lists the ACLs for the safety backup, and first mounts the machine's programs. */
const LISTER = 'read a path';
const READING_MS = 5000;

function accessOf([mount]: readonly HelperMount[]): string {
  if (mount === undefined) return 'no mount';
  return `${mount.writable ? 'write' : 'read'} ${'volume' in mount ? mount.volume : 'a path'}`;
}

describe('The rollback of a small project with PostgreSQL', () => {
  let at: DatabaseMachine;
  let operations: Operations;
  let id: string;
  /** Time passes only while the user reads a plan. */
  let time: number;
  const clock = { now: () => new Date(time) };
  const context = () => ({ ...at.machine.site.context({}), clock });
  const sql = (text: string) => at.exec(SHOP_DB, `psql -U postgres -Atc '${text}'`);
  const spyOnDumps = () => mock.method(DatabaseStream.prototype, 'read').mock;

  function target() {
    const { machine, cli } = at;
    return {
      source: { kind: 'backup', backupFolder: cli.backupFolder, id } as const,
      cluster: machine.site.cluster(machine.cluster({ fields: { databases: true } }), 'shop'),
    };
  }

  function makePlan(known?: AnyRestorePlan) {
    const choices = { conflict: 'replace' } as const;
    return operations.planRestore({ ...target(), choices, known, safetyBackup: true }, context());
  }

  function confirm(plan: AnyRestorePlan) {
    time += READING_MS;
    const params = { ...target(), plan: structuredClone(plan), keepsToPlan: true };
    return operations.restore(params, context());
  }

  async function restoreInTerminal(...flags: string[]) {
    const { cli } = at;
    const answer = () => {
      time += READING_MS;
      return 'shop';
    };
    const { code, err } = await runInThisProcess(
      cli.script,
      ['restore', id, '--to', 'shop', '--conflict', 'replace', ...flags],
      { env: cli.environment(), cwd: cli.folder },
      { clock, answer },
    );
    assert.equal(code, 0, err);
  }

  /** Requests are counted up to the first stop, because the later ones depend on how fast the programs start. */
  async function assertCounts(
    rollBack: () => Promise<unknown>,
    expected: { helpers: string[]; rowCounts: number; maxRequests: number },
  ) {
    await sql('DELETE FROM orders WHERE n % 2 = 0');
    await at.exec('shop-web-1', 'rm /files/f1');
    const dumps = spyOnDumps();
    const creations = mock.method(HelperContainers.prototype, 'createWithMounts').mock;
    const counts = await countRequests(rollBack, /\/stop\b/);
    const helpers: string[] = [];
    // The engine refuses the container of a missing path.
    for (const { result, arguments: given } of creations.calls)
      if (await result?.catch(() => undefined)) helpers.push(accessOf(given[0]));
    assert.deepEqual(helpers.toSorted(), expected.helpers.toSorted());
    assert.equal(dumps.callCount(), expected.rowCounts);
    assert.ok(counts.requests <= expected.maxRequests, JSON.stringify(counts));
    assert.equal(Number(await sql('SELECT count(*) FROM orders')), 10_000);
    assert.equal(await leftoverIds(at.machine.engine), '');
  }

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await startSmallShop(at);
    at.cli.usesProcesses = false;
    id = await at.backUp();
    const { state, folder } = at.machine.site;
    const activities = join(folder, 'activities');
    operations = createOperations({ state, activities, by: 'test', env: {} });
  });
  beforeEach(() => void (time = Date.now()));
  afterEach(() => mock.reset());
  after(() => at.remove());

  it('keeps the helpers of its plan with --yes, and counts the rows before and afterwards', () =>
    assertCounts(() => restoreInTerminal('--yes'), {
      helpers: [...READERS, LISTER, ...WRITERS],
      rowCounts: 2,
      maxRequests: 125,
    }));

  const confirmed = {
    helpers: [...READERS, ...READERS, LISTER, ...WRITERS],
    rowCounts: 3,
    maxRequests: 155,
  };

  it('has new helpers after a question in a terminal, and counts the rows again', () =>
    assertCounts(restoreInTerminal, confirmed));

  it("takes the same steps for the editor's two calls", () =>
    assertCounts(async () => confirm(await makePlan()), confirmed));

  it('counts the rows once for two plans', async () => {
    const dumps = spyOnDumps();
    await makePlan(await makePlan());
    assert.equal(dumps.callCount(), 1);
  });

  it('refuses to delete a table that is newer than the confirmed plan', async () => {
    const plan = await makePlan();
    await sql('CREATE TABLE invoices AS SELECT 1 n');
    await assert.rejects(confirm(plan), { code: 'core.planChanged', message: /invoices/ });
    assert.equal(Number(await sql('SELECT n FROM invoices')), 1);
  });
});
