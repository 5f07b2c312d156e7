import type { WholeAdapter } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { ConsulClient } from '../api/client';
import { compareRestored } from './checkRestored';
import { KeyValueDigests } from './keyValueDigests';
import { readTargetState, restorePlanItems, tokenForCheck } from './restorePlan';
import { sendRestore, servicesWithoutAgent } from './restoreSnapshot';

/** Plans, sends and checks the restore of a whole snapshot. */
export class WholeRestore {
  /** Services without an agent: the planned restore brings them back for a few minutes only. */
  #servicesWithoutAgent: readonly string[] = [];
  /** Digests of the restored keys, for the check after the restore. */
  #keyDigests: KeyValueDigests | undefined;

  /** @param clientWith returns a client that prefers these secrets to the configured ones */
  constructor(
    private readonly clientWith: (
      secrets: Readonly<Record<string, string>>,
    ) => Promise<ConsulClient>,
  ) {}

  readonly plan: WholeAdapter['planRestore'] = async ({ content, manifest, choices }, context) => {
    const target = await readTargetState(await this.clientWith({}), content, context);
    this.#servicesWithoutAgent = servicesWithoutAgent(content, target.live);
    const madeBy = manifest?.system.version;
    const items = restorePlanItems(content, target, { madeBy, accept: choices.accept });
    return { items, asksForSecret: tokenForCheck(items) };
  };

  readonly restore: WholeAdapter['restore'] = async ({ content, stream, size }, context) => {
    this.#keyDigests = KeyValueDigests.of(content);
    const body = this.#keyDigests?.collectFrom(stream) ?? stream;
    await sendRestore(await this.clientWith({}), body, size, context);
  };

  readonly check: WholeAdapter['checkRestored'] = async ({ content }, secrets, context) => {
    const client = await this.clientWith(secrets);
    const checks = await compareRestored(client, content, context, this.#keyDigests);
    if (this.#servicesWithoutAgent.length > 0) {
      const names = truncatedListText(this.#servicesWithoutAgent);
      context.log.warn(`Services that no longer have an agent disappear within minutes: ${names}.`);
    }
    return checks;
  };
}
