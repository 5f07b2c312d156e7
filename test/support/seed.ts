/**
 * Returns the seed for everything random in tests: property examples, random clusters and crash points. It is fixed, so
 * that a result depends only on the code. CLUSTER_BACKUP_TEST_SEED overrides it.
 */
export function firstSeed(): number {
  return Number(process.env['CLUSTER_BACKUP_TEST_SEED'] ?? 1);
}
