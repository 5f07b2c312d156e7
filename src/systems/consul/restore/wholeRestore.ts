import { hasCode } from '../../../core/errors';
import type { WholeAdapter } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { ConsulClient } from '../api/client';
import { withLoginMethods } from '../loginMethods';
import { compareCounts, compareRestored } from './checkRestored';
import { KeyValueDigests } from './keyValueDigests';
import { readReturningLocks, settleLocks } from './locks';
import { readTargetState, restorePlanItems, type TargetState, tokenForCheck } from './restorePlan';
import { readLiveObjects, sendRestore, servicesWithoutAgent } from './restoreSnapshot';

const TOKEN_REPLACED =
  'The cluster accepted the snapshot and has a leader. Its contents were not compared, because the tokens of the backup have replaced the token in use. ' +
  'Use a token from the time of the backup again, also for the agents ("consul acl set-agent-token"). Then a restore plan shows any differences. ' +
  'If you have no such token, run "consul acl bootstrap".';

/** Plans, sends and checks the restore of a whole snapshot. */
export class WholeRestore {
  /** The cluster before the restore. */
  #target: TargetState | undefined;
  /** Digests of the restored keys, for the check after the restore. */
  #keyDigests: KeyValueDigests | undefined;
  /** The plan has said that the token in use may stop working. */
  #mayReplaceToken = false;

  /** @param clientWith returns a client that prefers these secrets to the configured ones */
  constructor(
    private readonly clientWith: (
      secrets: Readonly<Record<string, string>>,
      signal: AbortSignal,
    ) => Promise<ConsulClient>,
  ) {}

  readonly plan: WholeAdapter['planRestore'] = async (request, context) => {
    const { content, manifest, choices } = request;
    const target = await readTargetState(
      await this.clientWith({}, context.signal),
      request,
      context,
    );
    this.#target = target;
    const madeBy = manifest?.system.version;
    const items = restorePlanItems(content, target, { madeBy, accept: choices.accept });
    const asksForSecret = tokenForCheck(items);
    this.#mayReplaceToken = asksForSecret !== undefined;
    return { items, asksForSecret };
  };

  readonly restore: WholeAdapter['restore'] = async ({ content, stream, size }, context) => {
    const { signal } = context;
    const client = await this.clientWith({}, signal);
    const target = this.#target;
    if (target?.locks !== undefined) {
      // Locks change hands while the safety backup is made.
      const { status, token } = target;
      target.live = await readLiveObjects(client, content, status.version, token, {
        signal,
        query: {},
      });
      target.locks = await readReturningLocks(client, content, target, signal);
    }
    this.#keyDigests = KeyValueDigests.of(content);
    const body = this.#keyDigests?.collectFrom(stream) ?? stream;
    const kept = target?.kept?.methods ?? [];
    // Inside the snapshot, they need no token afterwards, and are never missing, even if this process is killed.
    const completed = await withLoginMethods(body, kept);
    await sendRestore(client, completed, kept.length === 0 ? size : undefined, context);
  };

  readonly check: WholeAdapter['checkRestored'] = async (request, secrets, context) => {
    const { kept, locks, live = {} } = this.#target ?? {};
    const { counts } = request.content;
    const ACLAuthMethod = (counts['ACLAuthMethod'] ?? 0) + (kept?.methods.length ?? 0);
    const content = { ...request.content, counts: { ...counts, ACLAuthMethod } };
    const client = await this.clientWith(secrets, context.signal);
    const checks = await compareRestored(client, content, context, this.#keyDigests).catch(
      (error: unknown) => {
        const isAsPlanned = this.#mayReplaceToken && secrets['token'] === undefined;
        if (!isAsPlanned || !hasCode(error, 'consul.restoreUnchecked')) throw error;
        context.log.warn(TOKEN_REPLACED);
        return compareCounts(content, {});
      },
    );
    const leaving = servicesWithoutAgent(content, live);
    if (leaving.length > 0) {
      const names = truncatedListText(leaving);
      context.log.warn(`Services that no longer have an agent disappear within minutes: ${names}.`);
    }
    // This comes after the comparison, because it can delete ephemeral keys.
    if (locks !== undefined) await settleLocks(client, locks, live.nodes, context.signal);
    return checks;
  };
}
