import { hasCode } from '../../../core/errors';
import type { WholeAdapter } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { ConsulClient } from '../api/client';
import { compareCounts, compareRestored } from './checkRestored';
import { KeyValueDigests } from './keyValueDigests';
import { readTargetState, restorePlanItems, tokenForCheck } from './restorePlan';
import { sendRestore, servicesWithoutAgent } from './restoreSnapshot';

const TOKEN_REPLACED =
  'The cluster accepted the snapshot and has a leader. Its contents were not compared, because the tokens of the backup have replaced the token in use. ' +
  'Use a token from the time of the backup again, also for the agents ("consul acl set-agent-token"). Then a restore plan shows any differences. ' +
  'If you have no such token, run "consul acl bootstrap".';

/** Plans, sends and checks the restore of a whole snapshot. */
export class WholeRestore {
  /** Services without an agent: the planned restore brings them back for a few minutes only. */
  #servicesWithoutAgent: readonly string[] = [];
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

  readonly plan: WholeAdapter['planRestore'] = async ({ content, manifest, choices }, context) => {
    const target = await readTargetState(
      await this.clientWith({}, context.signal),
      content,
      context,
    );
    this.#servicesWithoutAgent = servicesWithoutAgent(content, target.live);
    const madeBy = manifest?.system.version;
    const items = restorePlanItems(content, target, { madeBy, accept: choices.accept });
    const asksForSecret = tokenForCheck(items);
    this.#mayReplaceToken = asksForSecret !== undefined;
    return { items, asksForSecret };
  };

  readonly restore: WholeAdapter['restore'] = async ({ content, stream, size }, context) => {
    this.#keyDigests = KeyValueDigests.of(content);
    const body = this.#keyDigests?.collectFrom(stream) ?? stream;
    await sendRestore(await this.clientWith({}, context.signal), body, size, context);
  };

  readonly check: WholeAdapter['checkRestored'] = async ({ content }, secrets, context) => {
    const client = await this.clientWith(secrets, context.signal);
    const checks = await compareRestored(client, content, context, this.#keyDigests).catch(
      (error: unknown) => {
        const isAsPlanned = this.#mayReplaceToken && secrets['token'] === undefined;
        if (!isAsPlanned || !hasCode(error, 'consul.restoreUnchecked')) throw error;
        context.log.warn(TOKEN_REPLACED);
        return compareCounts(content, {});
      },
    );
    if (this.#servicesWithoutAgent.length > 0) {
      const names = truncatedListText(this.#servicesWithoutAgent);
      context.log.warn(`Services that no longer have an agent disappear within minutes: ${names}.`);
    }
    return checks;
  };
}
