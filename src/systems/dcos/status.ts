import { defined } from '../../core/util/defined';
import { hasCode, isCancellation, isClusterBackupError } from '../../core/errors';
import type { ClusterStatus, Inventory } from '../../core/model/model';
import type { RunContext } from '../../core/ports';
import type { DcosApi, DcosRelease } from './api/dcosApi';
import type { DcosConnections } from './api/connections';
import { countGroups, type MarathonInfo, readMarathonInfo } from './marathon/readStatus';

/** A missing permission for Marathon is not a failure. A failed login is one. */
const DENIED_CODE = 'dcos.denied';
/** Errors that mean that DC/OS responds, but Marathon does not. */
const MARATHON_DOWN_CODES =
  /^(dcos\.(failed|notDcos|noService|limited)|http\.(timeout|reset|cut|stalled))$/;

/**
 * Reads the version of DC/OS and the status of Marathon.
 *
 * @throws `dcos.badConnection`, `dcos.badLogin`, `dcos.tokenExpired`, `http.*`
 */
export async function readDcosStatus(
  dcos: DcosConnections,
  context: RunContext,
): Promise<ClusterStatus> {
  const api = await dcos.api();
  const release = await readRelease(api, context);
  const { info, reason, warnings } = await readMarathonStatus(api, context);
  const editionWarnings =
    release.variant === 'open'
      ? [
          'This is the open edition of DC/OS: it has no backup service, so only a Marathon export is possible.',
        ]
      : [];
  return {
    ...defined({ version: release.version, leader: info?.leader }),
    health: reason === undefined ? 'healthy' : 'degraded',
    ...defined({ reason }),
    servers: [],
    ...(info?.frameworkId && { origin: { clusterId: info.frameworkId } }),
    warnings: [...editionWarnings, ...warnings],
  };
}

/** Tests the permission for the backup service, which a Marathon export does not need. @throws `dcos.denied` */
export async function testDcosAccess(
  dcos: DcosConnections,
  mode: string | undefined,
  { signal }: RunContext,
): Promise<void> {
  if (mode === 'export') return;
  await (await dcos.api()).list(signal).catch((error: unknown) => {
    if (isCancellation(error) || hasCode(error, DENIED_CODE)) throw error;
  });
}

/** Reads the version and edition. The result is empty if the response is not understood. */
export async function readRelease(api: DcosApi, { signal, log }: RunContext): Promise<DcosRelease> {
  try {
    return await api.release(signal);
  } catch (error) {
    // If DC/OS is unreachable, everything else fails too.
    if (!isClusterBackupError(error) || !error.code.startsWith('dcos.')) throw error;
    log.warn(`The version is not known: ${error.message}`);
    return {};
  }
}

async function readMarathonStatus(
  api: DcosApi,
  context: RunContext,
): Promise<{ info?: MarathonInfo; reason?: string; warnings: string[] }> {
  try {
    return { info: await readMarathonInfo(api, context), warnings: [] };
  } catch (error) {
    if (!isClusterBackupError(error)) throw error;
    if (error.code === DENIED_CODE) {
      return { warnings: [`The status of Marathon is unknown: ${error.message}`] };
    }
    if (!MARATHON_DOWN_CODES.test(error.code)) throw error;
    return { reason: `Marathon does not respond: ${error.message}`, warnings: [] };
  }
}

/** Counts Marathon's objects. The result is empty if they can't be read. @throws `http.*` */
export async function countInventory(
  dcos: DcosConnections,
  context: RunContext,
): Promise<Inventory> {
  try {
    const { groups, apps, pods } = await countGroups(await dcos.api(), context);
    return { counts: { Groups: groups, Apps: apps, Pods: pods } };
  } catch (error) {
    if (isCancellation(error) || !isClusterBackupError(error)) throw error;
    if (error.code !== DENIED_CODE && !MARATHON_DOWN_CODES.test(error.code)) throw error;
    context.log.warn(`The contents of Marathon were not counted: ${error.message}`);
    return { counts: {} };
  }
}
