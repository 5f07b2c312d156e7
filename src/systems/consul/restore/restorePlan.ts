import { hasCode, throwIfCancelled } from '../../../core/errors';
import type { RestorePlan, RestorePlanItem } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  info,
  unlessAccepted,
  warning,
} from '../../../core/model/planLines';
import type { RunContext, SnapshotReport, WholeRestoreRequest } from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { isFromOtherServers } from '../../shared/raft/otherServers';
import { listFact, snapshotRemarks } from '../snapshot/report';
import { unlessDenied, type ConsulClient } from '../api/client';
import { readTokenAccess, type TokenAccess } from '../inventory';
import { readLiveObjects, conflictItems, type LiveObjects } from './restoreSnapshot';
import { readSettledStatus, type ConsulStatus } from '../status';
import { caRootsSchema, tokensSchema } from '../api/apiSchemas';
import { BOOTSTRAP_ACLS } from '../errors';
import { type DatacenterRole, listsPrimaryTokens, readDatacenterRole } from '../federation';
import { checkedNeedLines } from '../needs';
import { testSnapshotAccess } from '../testAccess';
import { keptMethodItems, type KeptMethods, readKeptMethods } from './keptMethods';
import { loadItems } from './loadItems';
import { lockItems, readReturningLocks, type ReturningLocks } from './locks';
import { readRefusedKinds, versionItems, type Versions } from './versionItems';

/** The service mesh CA of a running cluster. */
export interface MeshCa {
  clusterId: string;
  activeRoot: string;
}

/** The cluster state that a restore plan is based on. */
export interface TargetState {
  status: ConsulStatus;
  token: TokenAccess;
  /** Consul itself has said that the token may not restore. */
  isDenied?: boolean;
  ca: MeshCa | undefined;
  live: LiveObjects;
  /** Of all tokens of the cluster, if they could be listed. */
  accessors?: string[] | undefined;
  /** These four are absent if the cluster accepts no restore. */
  role?: DatacenterRole;
  refusedKinds?: string[];
  kept?: KeptMethods;
  locks?: ReturningLocks;
}

/** Reads the cluster state for a plan. Changes nothing. */
export async function readTargetState(
  client: ConsulClient,
  request: WholeRestoreRequest,
  { signal }: RunContext,
): Promise<TargetState> {
  const { content, manifest } = request;
  const status = await readSettledStatus(client, signal);
  const query: Record<string, string> = status.health === 'noLeader' ? { stale: '' } : {};
  const token = await readTokenAccess(client, signal, query);
  const isDenied =
    token.refused &&
    status.health !== 'noLeader' &&
    (await testSnapshotAccess(client, signal).then(
      () => false,
      (error: unknown) => hasCode(error, /^consul\.(denied|tokenUnknown)$/),
    ));
  const purpose = 'show its CA';
  const roots = await unlessDenied(
    client.json('/v1/connect/ca/roots', caRootsSchema, { purpose, query, signal }),
  );
  const ca = roots && {
    clusterId: roots.TrustDomain.replace(/\.consul$/, ''),
    activeRoot: roots.ActiveRootID,
  };
  const live = await readLiveObjects(client, content, status.version, token, { signal, query });
  // Without this list, the plan has a general warning instead.
  const tokens = token.aclEnabled
    ? await client
        .json('/v1/acl/tokens', tokensSchema, { purpose: 'list its tokens', query, signal })
        .catch(() => throwIfCancelled(signal))
    : undefined;
  const accessors = tokens?.map(({ AccessorID }) => AccessorID);
  const state = { status, token, isDenied, ca, live, accessors };
  if (isDenied || status.health === 'noLeader') return state;
  const versions = { target: status.version, madeBy: manifest?.system.version };
  return {
    ...state,
    role: await readDatacenterRole(client, signal),
    refusedKinds: await readRefusedKinds(client, content, versions, signal),
    kept: await readKeptMethods(client, request, status.version, signal),
    locks: await readReturningLocks(client, content, state, signal),
  };
}

export function restorePlanItems(
  content: SnapshotReport,
  { status, token, isDenied, ca, live, accessors, role, refusedKinds, kept, locks }: TargetState,
  backup: Omit<Versions, 'target'> = {},
): RestorePlanItem[] {
  const general = [
    ...healthItems(status),
    // Not always a blocker: a proxy may refuse only the request that shows the token.
    ...applicableLines(
      token.refused &&
        (isDenied ? blocker : warning)(
          'consul.tokenRefused',
          'The cluster does not accept the token in use',
          `Use a token with acl = "write". ${BOOTSTRAP_ACLS}`,
        ),
    ),
    ...versionItems(content, {
      ...backup,
      target: status.version,
      refusedKinds,
      isOtherCluster: isFromOtherServers(content, status.serverIds),
    }),
    ...loadItems(content, { ...backup, target: status.version }),
    ...datacenterItems(
      content,
      status,
      'Nodes and services keep the datacenter they were registered in.',
    ),
    ...serverItems(content, status),
    ...secondaryItems(role),
    ...(kept ? keptMethodItems(kept, backup.accept) : []),
    ...(locks ? lockItems(locks) : []),
  ];
  if (content.notUnderstood !== undefined) {
    return [...general, ...notUnderstoodItems(content.notUnderstood, token)];
  }
  const missingAuthMethods = listFact(content.facts, 'missingAuthMethods').filter(
    (name) => kept?.methods.some(({ Name }) => Name === name) !== true,
  );
  const remarks = snapshotRemarks({ facts: { ...content.facts, missingAuthMethods } });
  const tokenLines = listsPrimaryTokens(role) ? [] : tokenItems(content, token, status);
  return [
    ...general,
    ...tokenLines.map((line) => unlessAccepted(line, backup.accept)),
    ...meshCaItems(content, ca),
    ...checkedNeedLines(content, { ...token, accessors, serverIds: status.serverIds }),
    ...remarks.map((remark) => ({ severity: 'warning' as const, ...remark })),
    ...conflictItems(content, live),
  ];
}

/** Replaces the lines that depend on all records of the backup. */
function notUnderstoodItems(reason: string, { aclEnabled }: TokenAccess): RestorePlanItem[] {
  return applicableLines(
    warning(
      'consul.notUnderstood',
      "The backup is intact, but this plan can't show what the restore changes",
      `${reason} Everything is replaced, also the service mesh CA. The contents are not compared afterwards.`,
    ),
    aclEnabled && warning(TOKENS_RETURN_CODE, TOKENS_RETURN_TITLE, TOKEN_FOR_CHECK),
  );
}

/** A server remembers how far it has copied entries, also after a restore (agent/consul/replication.go, lastRemoteIndex). */
function secondaryItems(role: DatacenterRole | undefined): RestorePlanItem[] {
  if (role?.is !== 'secondary') return [];
  return [
    warning(
      'consul.secondary',
      `The objects of the primary datacenter "${role.primary}" are not restored`,
      'This secondary datacenter only has copies of ACL policies, roles, global tokens, intentions and configuration entries. To get those back, restore them in the primary. ' +
        "If configuration entries or intentions have changed since the backup, restart this datacenter's servers afterwards, one at a time. Until then, Consul can keep the older copies.",
    ),
  ];
}

function healthItems(status: ConsulStatus): RestorePlanItem[] {
  const code = 'consul.health';
  if (status.health === 'noLeader') {
    const detail = `Only a leader can restore. ${status.reason ?? ''}`.trim();
    return [blocker(code, 'The cluster has no leader', detail)];
  }
  if (status.health === 'degraded') {
    const detail =
      `${status.reason ?? ''} A server that fails during a restore may leave the cluster without its data.`.trim();
    return [warning(code, 'The cluster is degraded', detail)];
  }
  if (status.healthView !== 'seen') {
    const reason =
      status.healthView === 'denied'
        ? 'The token lacks operator = "read".'
        : 'The leader is new and has not checked its servers yet.';
    const title = 'It is not known whether the cluster is stable';
    const detail = `${reason} Check that all servers are alive.`;
    return [warning(code, title, detail)];
  }
  return [info(code, 'The cluster is stable')];
}

/** Returns the warnings that a backup is of another cluster, for a plan that writes single objects. */
export function otherClusterItems(
  content: SnapshotReport,
  status: ConsulStatus,
): RestorePlanItem[] {
  return [
    ...datacenterItems(content, status, 'Make sure that this is the right backup.'),
    ...serverItems(content, status).filter(({ severity }) => severity !== 'info'),
  ];
}

function* datacenterItems(
  content: SnapshotReport,
  status: ConsulStatus,
  detail: string,
): Iterable<RestorePlanItem> {
  const from = content.facts['datacenter'];
  if (typeof from !== 'string' || status.datacenter === undefined) return;
  if (from === status.datacenter) return;
  yield warning(
    'consul.datacenter',
    `The backup is from datacenter "${from}", the cluster is "${status.datacenter}"`,
    detail,
  );
}

function serverItems(content: SnapshotReport, status: ConsulStatus): RestorePlanItem[] {
  const { servers = [] } = content;
  const backupCount = servers.length;
  const now = status.servers.length;
  if (isFromOtherServers(content, status.serverIds)) {
    const addresses = servers.map(({ address }) => address);
    return [
      warning(
        'consul.otherServers',
        'The backup is from another cluster, or from this one before it was rebuilt',
        `It was made on ${counted(backupCount, 'server')} at ${truncatedListText(addresses)}; none of them belongs to this cluster. ` +
          'Make sure that this is the right backup.',
      ),
    ];
  }
  if (backupCount === 0 || now === 0 || backupCount === now) return [];
  return [
    info(
      'consul.servers',
      `The backup is from ${counted(backupCount, 'server')}, the cluster has ${now}`,
      'A restore does not change the servers of the cluster.',
    ),
  ];
}

function tokenItems(
  content: SnapshotReport,
  token: TokenAccess,
  status: ConsulStatus,
): RestorePlanItem[] {
  const tokenCount = content.counts['ACLToken'] ?? 0;
  if (!token.aclEnabled) {
    if (tokenCount === 0) return [];
    const title = 'The backup has ACL tokens, but the cluster runs without ACLs';
    const detail =
      'Everyone who reaches the cluster can read the restored data. The tokens have no effect until ACLs are enabled.';
    // A cluster whose ACLs were turned off keeps its tokens, and its own data is open already.
    return isFromOtherServers(content, status.serverIds)
      ? [
          blocker('consul.tokensAsleep', title, `${detail} Enable ACLs first.`, {
            acceptable: true,
          }),
        ]
      : [warning('consul.tokensAsleep', title, detail)];
  }
  const accessors = content.facts['aclTokenAccessors'];
  const stays =
    token.accessor !== undefined && Array.isArray(accessors) && accessors.includes(token.accessor);
  const detail =
    'Tokens and policies created since then are removed. Those deleted since then become valid again. ';
  if (stays) {
    return [
      info(
        'consul.tokensStay',
        'The ACL tokens are replaced by those in the backup, which include the one in use',
        detail.trim(),
      ),
    ];
  }
  return [
    warning(
      TOKENS_RETURN_CODE,
      tokenCount === 0
        ? 'The backup has no ACL tokens. The token in use may stop working'
        : TOKENS_RETURN_TITLE,
      detail + (tokenCount === 0 ? NEW_TOKEN : TOKEN_FOR_CHECK),
    ),
  ];
}

const TOKENS_RETURN_CODE = 'consul.tokensReturn';
const TOKENS_RETURN_TITLE =
  'The ACL tokens are replaced by those in the backup. The token in use may stop working';
const NEW_TOKEN = 'If the token stops working, run "consul acl bootstrap" right after the restore.';
const TOKEN_FOR_CHECK = 'To check the restore, you need a token that is in the backup.';

/** Asks for a token to check the restore with, if the plan says that the one in use may stop working. */
export function tokenForCheck(items: readonly RestorePlanItem[]): RestorePlan['asksForSecret'] {
  const line = items.find(({ code }) => code === TOKENS_RETURN_CODE);
  return line && { field: 'token', reason: line.title };
}

function meshCaItems(content: SnapshotReport, ca: MeshCa | undefined): RestorePlanItem[] {
  const clusterId = content.facts['caClusterId'];
  const activeRoot = content.facts['caActiveRoot'];
  const code = 'consul.ca';
  if (typeof clusterId !== 'string' && typeof activeRoot !== 'string') {
    if (ca === undefined) return [];
    const title = 'The backup has no service mesh CA, but the cluster has one';
    const detail = 'The cluster makes a new CA afterwards: proxies need new certificates.';
    return [warning(code, title, detail)];
  }
  if (ca === undefined) {
    const title = 'The backup has a service mesh CA, but none is visible in the cluster';
    return [info(code, title, 'To use the service mesh, set `connect.enabled` on the servers.')];
  }
  if (typeof clusterId === 'string' && clusterId !== ca.clusterId) {
    const title = "The cluster's CA is replaced by that of another cluster";
    const detail = `Trust domain ${ca.clusterId} becomes ${clusterId}: certificates in use are no longer trusted.`;
    return [warning(code, title, detail)];
  }
  if (typeof activeRoot === 'string' && activeRoot !== ca.activeRoot) {
    const title = 'The CA goes back to an older root certificate';
    const detail = 'Certificates signed by the current root are no longer trusted.';
    return [warning(code, title, detail)];
  }
  return [info(code, 'The service mesh CA stays the same')];
}
