import type { FixType } from './fixAction';

/**
 * Servers and activity logs of releases before 1.0 have errors without `fix`, so their codes are listed here. Do not
 * add a new code: declare `fix` in its table. A test compares this list with the tables.
 */
export const FIXES_OF_EARLIER_RELEASES: readonly [fix: FixType, codes: readonly string[]][] = [
  ['encrypt', ['core.needsEncryption']],
  [
    'enterSecrets',
    [
      'config.secretMissing',
      'consul.tokenUnknown',
      'dcos.badLogin',
      'dcos.tokenExpired',
      'ucp.apiLogin',
      'upsun.badToken',
    ],
  ],
  [
    'openConfiguration',
    [
      'config.badSecret',
      'config.invalid',
      'consul.badConnection',
      'copies.badAddress',
      'core.needsKey',
      'core.unknownCluster',
      'core.unknownSystem',
      'dcos.badConnection',
      'docker.badConnection',
      'etcd.badConnection',
      'hashicorpVault.badConnection',
      'http.badCaFile',
      'nomad.badConnection',
      'ucp.badCaFile',
      'upsun.badConnection',
    ],
  ],
  [
    'planRestore',
    [
      'consul.restoreUnchecked',
      'consul.restoreUnconfirmed',
      'dcos.restoreUnconfirmed',
      'hashicorpVault.restoreUnconfirmed',
      'nomad.restoreUnchecked',
      'nomad.restoreUnconfirmed',
    ],
  ],
  [
    'recover',
    [
      'consul.noLeader',
      'etcd.noLeader',
      'hashicorpVault.noLeader',
      'hashicorpVault.restoreSealed',
      'hashicorpVault.sealed',
      'nomad.noLeader',
      'swarm.noLeader',
    ],
  ],
  ['showActivity', ['server.goesOn', 'server.interrupted']],
  ['updateServer', ['server.badMessage', 'server.notInstalled', 'server.outdated']],
];
