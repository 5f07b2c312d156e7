import type { ErrorInfo } from './errors';
import type { FixType } from './fixAction';

type ErrorWithFix = Pick<ErrorInfo, 'code' | 'fix'>;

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

/** Returns the action that helps with an error, whatever its next step says. */
export function fixForError({ code, fix }: ErrorWithFix): FixType | undefined {
  if (fix !== undefined) return fix;
  return FIXES_OF_EARLIER_RELEASES.find(([, codes]) => codes.includes(code))?.[0];
}

/** Returns the action that shows why a cluster or its backups can't be read. */
export function explainFix(code: string) {
  return code === 'config.secretMissing' ? 'enterMissingSecret' : 'explain';
}

/** The server may have done the work, or may still do it. */
export const isResultUnknown = (error: ErrorWithFix): boolean =>
  fixForError(error) === 'showActivity';

/** The cluster has, or may have, the restored state. The user must check that first. */
export const mayBeRestored = (error: ErrorWithFix): boolean => fixForError(error) === 'planRestore';
