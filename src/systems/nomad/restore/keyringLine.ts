import * as z from 'zod';
import { hasCode } from '../../../core/errors';
import type { PlanLine } from '../../../core/plan';
import { blocker, info } from '../../../core/planLines';
import type { NomadClient } from '../api/client';
import { keyringNeed, lackingProviders } from '../needs';
import type { NomadFacts } from '../snapshot/facts';
import { DEFAULT_PROVIDER } from '../snapshot/keyring';

const agentSchema = z.object({
  config: z.object({
    Region: z.string(),
    Server: z.object({ Enabled: z.boolean() }).nullish(),
    KEKProviders: z.array(z.object({ Provider: z.string(), Name: z.string() })).nullish(),
  }),
});

/** Compares the providers of the backup's keys with the server's. Without a line, the need is shown as a warning. */
export async function keyringLine(
  client: NomadClient,
  facts: NomadFacts,
  signal: AbortSignal,
): Promise<PlanLine | undefined> {
  const given = facts.keyProviders.length > 0 ? await readProviders(client, signal) : undefined;
  if (given === undefined) return undefined;
  const lacking = lackingProviders(facts, given);
  if (lacking.length > 0) {
    const { code, title, detail } = keyringNeed(lacking);
    return blocker(code, `${title} is not configured in the cluster`, detail, { acceptable: true });
  }
  const services = lackingProviders(facts, [DEFAULT_PROVIDER]);
  if (services.length === 0) return undefined;
  const { code, title } = keyringNeed(services.filter((provider) => given.includes(provider)));
  return info(
    code,
    `${title} is configured on the server at this address`,
    'Each server needs it, with the same key as the original servers. The check afterwards uses the root keys.',
  );
}

/** Returns undefined if the agent is no server of the region, or does not show its settings. */
async function readProviders(
  client: NomadClient,
  signal: AbortSignal,
): Promise<string[] | undefined> {
  const agent = await client
    .json('/v1/agent/self', agentSchema, { purpose: 'show its settings', signal })
    .catch((error: unknown) => {
      if (!hasCode(error, /^nomad\.(denied|refused|notNomad)$/)) throw error;
    });
  if (!agent?.config.Server?.Enabled) return undefined;
  const { Region, KEKProviders } = agent.config;
  if (Region !== (client.target.region ?? Region)) return undefined;
  // Any `keyring` block turns the default provider off.
  return KEKProviders?.length
    ? KEKProviders.map(({ Provider, Name }) => (Name ? `${Provider}.${Name}` : Provider))
    : [DEFAULT_PROVIDER];
}
