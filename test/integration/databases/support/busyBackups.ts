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

/** Restores each backup on an empty machine, the newest last. */
export async function restoreEach<Committed>(
  at: DatabaseMachine,
  backups: readonly BusyBackup<Committed>[],
  check: (committed: Committed, printed: string) => Promise<void>,
): Promise<void> {
  for (const { backup, committed } of backups.toReversed()) {
    await at.machine.lose();
    await check(committed, await at.restore(backup));
  }
}
