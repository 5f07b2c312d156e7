import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  info,
  warning,
  unlessAccepted,
} from '../../../core/model/planLines';
import type { SnapshotReport, WholeRestorePlan, WholeRestoreRequest } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { isAtLeast } from '../../../core/util/versions';
import { isFromOtherServers } from '../../shared/raft/otherServers';
import type { NomadClient } from '../api/client';
import { hasAllPermissions, readToken, type TokenInUse } from '../api/token';
import { type ClientNode, readReadyClients } from '../inventory';
import { COPY_KEYSTORE } from '../needs';
import { keyRemarks, type NomadFacts, nomadFactsOf } from '../snapshot/facts';
import { type NomadStatus, readStatus } from '../status';
import { jobLines } from './jobLines';
import { KEYRING_UNCHECKED, keyringLines } from './keyringLines';
import { RESTART_CLIENTS } from './manualSteps';
import { versionLines } from './versionLines';
import { VOLUMES_GONE, volumeLine } from './volumeLine';

const TOKENS_RETURN = 'nomad.tokensReturn';

/** What the check afterwards needs from the time before the restore. */
export interface BeforeRestore {
  /** The clients that are ready now, but are not in the backup. */
  laterClients?: ClientNode[] | undefined;
  /** The lines of the plan that the result repeats. */
  reminders?: PlanLine[] | undefined;
}

export type NomadPlan = WholeRestorePlan & BeforeRestore;

/** Plans the restore of a whole snapshot. Titles contain no names of clients, because plans are compared by title. */
export async function planWholeRestore(
  client: NomadClient,
  { content, manifest, choices }: WholeRestoreRequest,
  signal: AbortSignal,
): Promise<NomadPlan> {
  const target = await readStatus(client, signal);
  const { health, reason = '', version, servers } = target.status;
  if (health === 'noLeader') {
    const detail = `${reason} Start enough servers to elect a leader, or restore into a new cluster.`;
    return { items: [blocker('nomad.health', 'The cluster has no leader', detail)] };
  }
  const token = await readToken(client, signal);
  if (!hasAllPermissions(token)) {
    const detail =
      'Set `token` to a management token that is valid in the cluster now. In a new cluster, `nomad acl bootstrap` creates the first one.';
    return {
      items: [blocker('nomad.needsManagement', 'A restore needs a management token', detail)],
    };
  }
  const facts = nomadFactsOf(content);
  const ready = await readReadyClients(client, signal);
  const known = new Set(facts.nodes.map((node) => node.split(' ', 1)[0]));
  const laterClients = ready.filter(({ ID }) => !known.has(ID));
  const items = applicableLines(
    health === 'degraded' &&
      warning(
        'nomad.health',
        'The cluster is degraded',
        `${reason} If you can, repair the servers first.`,
      ),
    ...versionLines(content, version, manifest?.system.version),
    ...otherClusterLines(content, target, manifest?.source?.['region']),
    content.notUnderstood !== undefined &&
      warning(
        'nomad.notUnderstood',
        "The backup is intact, but this plan can't show all that the restore changes",
        content.notUnderstood,
      ),
    tokenLine(content, token, isFromOtherServers(content, target.serverIds)),
    ...keyLines(facts, await keysOnDisk(client, version, signal)),
    ...(await keyringLines(
      client,
      facts,
      servers.map(({ name }) => name),
      signal,
    )),
    await volumeLine(client, facts, version, signal),
    ...(await jobLines(client, facts, signal)),
    ready.length > 0 &&
      warning(
        'nomad.workloads',
        'The clients need a restart after the restore',
        `Allocations that were placed after the backup can stop at any time, or keep running while Nomad shows those of the backup. ${RESTART_CLIENTS}.`,
      ),
    laterClients.length > 0 &&
      warning(
        'nomad.laterClients',
        'Some clients joined after the backup',
        `${truncatedListText(laterClients.map(({ Name }) => Name))}. The restore removes them, and they must register again. The check afterwards names those that do not.`,
      ),
  ).map((line) => unlessAccepted(line, choices.accept));
  const asking = items.find(({ code }) => code === TOKENS_RETURN);
  const reminders = items.filter(({ code }) => code === KEYRING_UNCHECKED || code === VOLUMES_GONE);
  return {
    items,
    laterClients,
    reminders,
    asksForSecret: asking && { field: 'token', reason: asking.title },
  };
}

/** Nomad's API does not show the cluster's ID, so the servers are compared. */
export function otherClusterLines(
  content: SnapshotReport,
  target: NomadStatus,
  region?: string,
): PlanLine[] {
  const { servers = [] } = content;
  const { site } = target.status;
  return applicableLines(
    isFromOtherServers(content, target.serverIds) &&
      warning(
        'nomad.otherServers',
        'The backup is from another cluster, or from this one before it was rebuilt',
        `Its servers were at ${truncatedListText(servers.map(({ address }) => address))}. The cluster keeps its own servers. Make sure that this is the right backup.`,
      ),
    region !== undefined &&
      site !== undefined &&
      region !== site.name &&
      blocker(
        'nomad.otherRegion',
        `The backup is from region "${region}", but the cluster is in "${site.name}"`,
        `The restored jobs still name "${region}". Restore into a cluster in that region, or accept this and submit the jobs again.`,
        { acceptable: true },
      ),
  );
}

function tokenLine(
  content: SnapshotReport,
  { kind, accessor = '' }: TokenInUse,
  isOtherCluster: boolean,
): PlanLine | false {
  const { tokenAccessors } = nomadFactsOf(content);
  if (kind === 'noAcls') {
    const detail = 'Everyone who reaches the cluster can read the restored variables.';
    const title = 'The backup has ACL tokens, but the cluster runs without ACLs';
    if (tokenAccessors.length === 0) return false;
    // A cluster whose ACLs were turned off keeps its tokens, and its own data is open already.
    return isOtherCluster
      ? blocker('nomad.noAcls', title, `${detail} Enable ACLs first.`, { acceptable: true })
      : warning('nomad.noAcls', title, detail);
  }
  if (tokenAccessors.length === 0 && content.notUnderstood === undefined) {
    const detail =
      "The result can't be checked. Run `nomad acl bootstrap` right after the restore.";
    return warning(
      'nomad.noTokens',
      'The backup has no ACL tokens, so all tokens stop working',
      detail,
    );
  }
  const replaced = 'The ACL tokens are replaced by those in the backup';
  const detail =
    'Tokens created since then stop working. Those deleted since then are valid again.';
  return tokenAccessors.includes(accessor)
    ? info('nomad.tokensStay', `${replaced}, which include the one in use`, detail)
    : warning(
        TOKENS_RETURN,
        `${replaced}. The token in use stops working, unless the backup has the same secret`,
        `${detail} You need a management token from the time of the backup, also for the check afterwards.`,
      );
}

/** Nomad restores variables without their keys, and reports success (hashicorp/nomad#16640). */
function keyLines(facts: NomadFacts, onDisk: readonly string[]): PlanLine[] {
  return keyRemarks(facts).map(({ code, title, detail }) => {
    if (code === 'nomad.redactedKeys') return blocker(code, title, detail, { acceptable: true });
    if (facts.missingKeyIds.every((id) => onDisk.includes(id)))
      return warning(code, title, 'The servers list these keys. The check afterwards uses them.');
    const next = `${COPY_KEYSTORE}. Then accept this.`;
    return blocker(
      code,
      title,
      `Without the keys, variables and workload identities do not work. ${next}`,
      {
        acceptable: true,
      },
    );
  });
}

/** Returns the IDs of the root keys that outlast a restore. Since Nomad 1.9, a restore replaces the keys. */
async function keysOnDisk(
  client: NomadClient,
  version: string | undefined,
  signal: AbortSignal,
): Promise<string[]> {
  if (version === undefined || isAtLeast(version, '1.9')) return [];
  const schema = z.array(z.object({ KeyID: z.string() })).nullable();
  const keys = await client.find('/v1/operator/keyring/keys', schema, {
    purpose: 'list its root keys',
    signal,
  });
  return keys?.map(({ KeyID }) => KeyID) ?? [];
}
