import { join } from 'node:path';
import { restoreRecords } from '../../backupFolder/restoreRecords';
import { STALE_MS } from '../../host/locks/heartbeat';
import { messageOf, throwIfCancelled } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import { listMarked } from '../../core/operations/replace/resumeRestores';
import { unfinishedInFolder } from '../../core/operations/restore/unfinishedRecords';
import type { RunContext } from '../../core/ports';
import { recordKeyId, recordStatus } from '../cluster/observations';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { type AdapterEnvironment, withAdapter } from '../cluster/withAdapter';

interface StatusParams {
  cluster: ResolvedCluster;
  /** Also fails if the credentials do not allow a backup. */
  testAccess?: boolean;
  /** The backup mode to test. */
  mode?: string | undefined;
  /** Also reads `Capabilities.keyId`, if the last answer is older than this. */
  keysMaxAgeMs?: number | undefined;
}

/** Asks a cluster for its status. It needs only the adapter, so it loads no format and no other operation. */
export function createStatusOperation(environment: AdapterEnvironment) {
  return (p: StatusParams, c: RunContext) =>
    withAdapter(p.cluster, environment, async (adapter, definition): Promise<ClusterStatus> => {
      adapter.expectRoutineCheck?.();
      const asked = c.clock.now();
      const status = await adapter.status(c);
      const cluster = { name: p.cluster.connected.name, backupFolder: p.cluster.backupFolder };
      await recordStatus(cluster, status, asked, c.log);
      const { capabilities } = definition;
      if (capabilities.keyId && p.keysMaxAgeMs !== undefined && status.origin !== undefined) {
        const read = async () => capabilities.keyId?.(adapter.connections, c);
        await recordKeyId(cluster, status, { maxAgeMs: p.keysMaxAgeMs, read }, c);
      }
      // Without a leader, a cluster can't look up permissions.
      if (p.testAccess && status.health !== 'noLeader') await adapter.testAccess?.(p.mode, c);
      const keyWarnings = await keyWarningsOf(p.cluster);
      const warningTexts = keyWarnings.map(({ message, next }) => `${message} ${next}`);
      const warnings = [...status.warnings, ...warningTexts];
      // An account that only makes backups may not read the marks. `status --deep` reports that.
      const marked = await (status.health === 'noLeader'
        ? []
        : listMarked({ adapter }, c).catch((error: unknown) => {
            throwIfCancelled(c.signal);
            c.log.info(`It is not known whether a restore is unfinished: ${messageOf(error)}`);
            return [];
          }));
      const records = await restoreRecords((name) => join(cluster.backupFolder, name), STALE_MS)
        .read(cluster.name)
        .catch((error: unknown) => {
          c.log.info(`It is not known whether a restore is unfinished: ${messageOf(error)}`);
          return [];
        });
      const asking = { adapter, definition };
      const recorded = await unfinishedInFolder(asking, records, marked, c);
      const unfinished = [...recorded, ...marked];
      return { ...status, warnings, ...(unfinished.length > 0 && { unfinished }) };
    });
}

async function keyWarningsOf({ encryption }: ResolvedCluster) {
  if (encryption.kind !== 'openpgp') return [];
  const { createEncryptor } = await import('../../openpgp/encryptor');
  return (await createEncryptor().warnings?.(encryption)) ?? [];
}
