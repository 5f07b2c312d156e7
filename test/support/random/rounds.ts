import { testsAllCrashes } from '../crash/points';
import { firstSeed } from '../seed';

/** Returns the number of rounds: CLUSTER_BACKUP_TEST_ROUNDS, or else the default. */
export function roundsOf(defaultRounds: number): number {
  const rounds = Number(process.env['CLUSTER_BACKUP_TEST_ROUNDS'] ?? defaultRounds);
  if (!Number.isInteger(rounds) || rounds < 1) {
    throw new Error('CLUSTER_BACKUP_TEST_ROUNDS is not a whole number above 0.');
  }
  return rounds;
}

/** Returns how many examples a long trial tries: a fifth, or all if CLUSTER_BACKUP_TEST_CRASHES is `all`. */
export function sampleOf(examples: number): number {
  return testsAllCrashes() ? examples : Math.ceil(examples / 5);
}

/** Returns consecutive seeds, one for each round. */
export function seedsOf(defaultRounds: number): number[] {
  const first = firstSeed();
  return Array.from({ length: roundsOf(defaultRounds) }, (_, round) => first + round);
}

/** Returns the hint for repeating a failed round. */
export function repeatText(seed: number): string {
  return `Repeat with CLUSTER_BACKUP_TEST_SEED=${seed} CLUSTER_BACKUP_TEST_ROUNDS=1`;
}
