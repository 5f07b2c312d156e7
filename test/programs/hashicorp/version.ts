/** The version of Nomad and Vault for tests that name none. */
export function defaultVersion(): 'oldest' | 'newest' {
  return process.env['CLUSTER_BACKUP_TEST_VERSION'] === 'oldest' ? 'oldest' : 'newest';
}
