import { firstSeed } from '../seed';

/** Returns the number of rounds: CLUSTER_BACKUP_TEST_ROUNDS, or else the default. */
export function roundsOf(usual: number): number {
  const given = Number(process.env['CLUSTER_BACKUP_TEST_ROUNDS'] ?? usual);
  if (!Number.isInteger(given) || given < 1) {
    throw new Error('CLUSTER_BACKUP_TEST_ROUNDS is not a whole number above 0.');
  }
  return given;
}

/** Returns consecutive seeds, one for each round. */
export function seedsOf(usual: number): number[] {
  const first = firstSeed();
  return Array.from({ length: roundsOf(usual) }, (_, round) => first + round);
}

/** Returns the hint for repeating a failed round. */
export function repeatText(seed: number): string {
  return `Repeat with CLUSTER_BACKUP_TEST_SEED=${seed} CLUSTER_BACKUP_TEST_ROUNDS=1`;
}
