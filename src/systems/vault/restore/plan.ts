import type { PlanLine } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  blockerOf,
  unlessAccepted,
  warning,
} from '../../../core/model/planLines';
import { throwIfCancelled } from '../../../core/errors';
import type { RunContext, WholeRestorePlan, WholeRestoreRequest } from '../../../core/ports';
import { compareMinorVersions } from '../../../core/util/versions';
import type { VaultClient } from '../api/client';
import type { VaultCluster } from '../api/cluster';
import { readCapabilities, SNAPSHOT_PATH } from '../api/sys';
import { vaultFactsOf } from '../snapshot/facts';
import { vaultFormatInfo } from '../snapshot/formatInfo';
import { canForce, FORCE, givenKeysLine, keyLines, originOf, sourceFacts } from './keyLines';
import { checkedNeedLines } from './needLines';
import { surveyServers } from './survey';

export const FORCE_PATH = `${SNAPSHOT_PATH}-force`;

export function allowsForce({ choices }: WholeRestoreRequest): boolean {
  return choices.accept?.includes(FORCE) ?? false;
}

/** Compares what the snapshot and the cluster show. The snapshot is not sent. */
export async function planRestore(
  cluster: VaultCluster,
  request: WholeRestoreRequest,
  context: RunContext,
): Promise<WholeRestorePlan> {
  // Vault exits when it gets an archive without its sealed checksums.
  if (request.content.format !== vaultFormatInfo.id) {
    return {
      items: [
        blocker(
          'snapshot.otherProduct',
          'The file is not a Vault snapshot',
          'Choose a backup of Vault.',
        ),
      ],
    };
  }
  try {
    const items = await planLines(cluster, request, context);
    if (vaultFactsOf(request.content).plugins === undefined) return { items };
    const reason =
      'Testing the mounts of external plugins needs a token from the time of the backup, with "read" on sys/mounts and sys/auth';
    return { items, asksForSecret: { field: 'token', reason } };
  } catch (error) {
    throwIfCancelled(context.signal);
    return { items: [blockerOf(error)] };
  }
}

async function planLines(
  cluster: VaultCluster,
  request: WholeRestoreRequest,
  context: RunContext,
): Promise<PlanLine[]> {
  const { signal, givenKeyCount } = context;
  const { leader, seal, working, absent, unchecked } = await surveyServers(cluster, signal);
  const source = sourceFacts(request);
  const isForced = allowsForce(request);
  const others = [...absent, ...unchecked];
  return applicableLines(
    await permissionLine(cluster, leader, SNAPSHOT_PATH, signal),
    isForced && (await permissionLine(cluster, leader, FORCE_PATH, signal)),
    ...keyLines(source, seal, isForced),
    isForced && canForce(source, seal) && givenKeysLine(source, givenKeyCount),
    ...(await checkedNeedLines(cluster, request, context)),
    versionLine(source.version, seal.version, request.choices.accept),
    // Until there is a new leader, standbys contact the one that the snapshot names, which reports them as removed.
    working.length + others.length > 1 &&
      originOf(source, seal) !== 'same' &&
      warning(
        'hashicorpVault.sourceRunning',
        'If the backup is from another cluster, these servers must not reach that cluster',
        'Otherwise they can remove themselves from their own cluster, which then has no leader. Block the cluster port (usually 8201) between the two clusters. Or restore into a single server, and let the others join afterwards.',
      ),
    others.length > 0 &&
      warning(
        'hashicorpVault.servers',
        "Some servers can't be checked or unsealed after the restore",
        `${others.join(', ')}. A server that is stopped or sealed during a forced restore may have to join the cluster again.`,
      ),
  );
}

async function permissionLine(
  cluster: VaultCluster,
  leader: VaultClient,
  path: string,
  signal: AbortSignal,
) {
  const capabilities = await readCapabilities(leader, path, signal);
  if (capabilities?.some((name) => name === 'update' || name === 'root') !== false)
    return undefined;
  return blocker(
    'hashicorpVault.denied',
    'The token may not restore',
    cluster.restoreRightAdvice(path),
  );
}

export function versionLine(
  source: string | undefined,
  target: string | undefined,
  accept?: readonly string[],
) {
  if (!source || !target || compareMinorVersions(source, target) <= 0) return undefined;
  const line = blocker(
    'hashicorpVault.version',
    `The backup is from version ${source}, and the cluster has the older version ${target}`,
    'Some mounts may fail after the restore. Upgrade the servers first.',
    { acceptable: true },
  );
  return unlessAccepted(line, accept);
}
