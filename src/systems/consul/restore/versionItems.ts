import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { RestorePlanItem } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  info,
  warning,
  unlessAccepted,
} from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import type { PlanCode } from '../../../core/model/planCodes';
import { compareMinorVersions } from '../../../core/util/versions';
import type { ConsulClient } from '../api/client';
import { listFact } from '../snapshot/report';
import {
  isEnterpriseType,
  isEnterpriseVersion,
  readsRecordType,
  recordTypeByName,
} from '../snapshot/recordTypes';

/** What decides whether a cluster can read a snapshot, besides the snapshot. */
export interface Versions {
  /** The version of the cluster, if the token may see it. */
  target: string | undefined;
  /** The version that made the backup. An imported snapshot does not state it. */
  madeBy?: string | undefined;
  /** From `readRefusedKinds`. */
  refusedKinds?: readonly string[] | undefined;
  /** No server that made the backup belongs to the cluster. */
  isOtherCluster?: boolean;
  /** The codes of the blockers that the user has accepted. */
  accept?: readonly string[] | undefined;
}

const SAME_VERSION = 'Consul supports a restore between servers of one version.';
const NO_VERSION = 'The token lacks agent = "read", which shows the version.';
const RISK = 'A server that fails to read a snapshot stops, and may not start again.';

/**
 * Asks the cluster which kinds of the snapshot's configuration entries it does not know. Such an entry stops a server
 * that loads it (hashicorp/consul agent/structs/config_entry.go, MakeConfigEntry).
 */
export async function readRefusedKinds(
  client: ConsulClient,
  { facts }: SnapshotReport,
  versions: Versions,
  signal: AbortSignal,
): Promise<string[]> {
  if (isSameOrNewer(versions)) return [];
  const refused: string[] = [];
  for (const kind of listFact(facts, 'configKinds')) {
    const request = { purpose: 'list its configuration entries', query: { stale: '' }, signal };
    await client
      .count(`/v1/config/${encodeURIComponent(kind)}`, request)
      .catch((error: unknown) => {
        throwIfCancelled(signal);
        if (!/invalid config entry kind/i.test(messageOf(error))) throw error;
        refused.push(kind);
      });
  }
  return refused;
}

/**
 * Returns the lines on whether the cluster can read the snapshot. Our table of record types ages, so it never blocks the
 * version that made the backup, and the user can overrule it.
 */
export function versionItems(content: SnapshotReport, versions: Versions): RestorePlanItem[] {
  const { target, madeBy, refusedKinds = [], isOtherCluster, accept = [] } = versions;
  const names = content.stats?.map(({ name }) => name) ?? [];
  const doubted = names.filter((name) => isDoubted(name, versions));
  const enterprise = doubted.filter(isEnterpriseType);
  const others = doubted.filter((name) => !isEnterpriseType(name));
  const reasons = [
    // A newer version can also change the fields of a known record.
    madeBy !== undefined &&
      (target === undefined
        ? isOtherCluster === true && `The cluster may be older than the backup. ${NO_VERSION}`
        : compareMinorVersions(madeBy, target) > 0 && 'A newer version made the backup.'),
    refusedKinds.length > 0 &&
      `The cluster does not know configuration entries of the kinds ${refusedKinds.join(', ')}.`,
    others.length > 0 && `The backup has records of the types ${others.join(', ')}.`,
    !isSameOrNewer(versions) && content.notUnderstood,
  ].filter((reason) => typeof reason === 'string');
  const acceptable = (code: PlanCode, title: string, detail: string) =>
    unlessAccepted(blocker(code, title, detail, { acceptable: true }), accept);
  const lines = applicableLines(
    target === undefined &&
      warning(
        'consul.version',
        "The cluster's version is not known",
        `${NO_VERSION} ${SAME_VERSION}`,
      ),
    enterprise.length > 0 &&
      acceptable(
        'consul.enterprise',
        'The backup is from Consul Enterprise, the cluster is not',
        `Only Consul Enterprise accepts these records: ${enterprise.join(', ')}. ${RISK}`,
      ),
    reasons.length > 0 &&
      acceptable(
        'consul.unknownTypes',
        `${target === undefined ? 'The cluster' : `Consul ${target}`} may not be able to read the backup`,
        `${reasons.join(' ')} ${RISK} Restore into the Consul version that made the backup${madeBy === undefined ? '' : `, ${madeBy}`}. ` +
          'If the cluster runs that version, accept this blocker.',
      ),
  );
  if (lines.length > 0 || target === undefined) return lines;
  const isKnown =
    content.notUnderstood === undefined && names.every((name) => readsRecordType(target, name));
  const title = isKnown
    ? `Consul ${target} can read every record type of the backup`
    : `The backup was made by Consul ${madeBy ?? target}, and the cluster runs ${target}`;
  return [info('consul.version', title, SAME_VERSION)];
}

/** Whether there is a reason to think that the cluster can't read this record type. */
function isDoubted(name: string, versions: Versions): boolean {
  const { target, madeBy = '' } = versions;
  const type = recordTypeByName(name);
  if (target === undefined) return type === undefined && !isEnterpriseType(name);
  if (readsRecordType(target, name)) return false;
  if (!isSameOrNewer(versions)) return true;
  // If the version that wrote these records does not show its edition, then that of the cluster may not either.
  if (isEnterpriseType(name)) return isEnterpriseVersion(madeBy);
  return type?.removed !== undefined && compareMinorVersions(target, madeBy) > 0;
}

function isSameOrNewer({ target, madeBy }: Versions): boolean {
  return target !== undefined && madeBy !== undefined && compareMinorVersions(target, madeBy) >= 0;
}
