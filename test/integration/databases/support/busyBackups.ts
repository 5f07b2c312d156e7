import assert from 'node:assert/strict';
import type { RestoreResult } from '../../../../src/core/operations/restore/preparedRestore';
import { roundsOf } from '../../../support/random/rounds';
import type { DatabaseMachine } from './databaseMachine';

/** A backup, and what the database itself had reported as committed before that began. */
export interface BusyBackup<Committed> {
  backup: string;
  committed: Committed;
}

/** Backs up a database that is written to, once for each round. Returns the newest first. */
export async function backUpWhileBusy<Committed>(
  at: DatabaseMachine,
  readCommitted: () => Promise<Committed>,
): Promise<[BusyBackup<Committed>, ...BusyBackup<Committed>[]]> {
  const make = async () => ({ committed: await readCommitted(), backup: await at.backUp() });
  const earlier: BusyBackup<Committed>[] = [];
  while (earlier.length < roundsOf(1) - 1) earlier.unshift(await make());
  return [await make(), ...earlier];
}

/** Asks the server itself for the rows of a table. */
interface DirectCount {
  /** Matches `DATABASE TABLE`. */
  table: RegExp;
  count: () => Promise<string | undefined>;
}

/** Restores each backup on an empty machine, the newest last, and compares each result with the server. */
export async function restoreEach<Committed>(
  at: DatabaseMachine,
  backups: readonly BusyBackup<Committed>[],
  check: (committed: Committed, printed: string) => Promise<void>,
  direct?: DirectCount,
): Promise<void> {
  for (const { backup, committed } of backups.toReversed()) {
    await at.machine.lose();
    const { code, out, err } = await at.tryRestore(backup, '--json');
    assert.equal(code, 0, err + out);
    const { programs = [], databases = [] } = JSON.parse(out) as RestoreResult;
    const running = await at.machine.engine.docker(
      'ps',
      '--format',
      '{{.Names}} yes',
      '--filter',
      'label=com.docker.compose.project',
    );
    assert.deepEqual(
      programs.map(({ id, works }) => `${id.split('/').at(-1)} ${works}`).sort(),
      running.trim().split('\n').sort(),
    );
    if (direct) await assertAsSeen(databases, direct);
    await check(committed, err + out);
  }
}

async function assertAsSeen(
  databases: NonNullable<RestoreResult['databases']>,
  { table, count }: DirectCount,
): Promise<void> {
  const shown = JSON.stringify(databases);
  const [{ answer, found, tables = [] } = {}] = databases;
  assert.equal(answer?.works, 'yes', shown);
  const rows = Number(await count());
  const counted = tables.find(({ database, name }) => table.test(`${database} ${name}`));
  if (counted) assert.deepEqual(counted.after, { rows }, shown);
  // On a busy machine, counting can exceed its time limit.
  else if (found?.rows) assert.ok(found.rows.isEstimate, shown);
}
