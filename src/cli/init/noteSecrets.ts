import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import { secretVariable } from '../../core/config/secrets';
import type { SystemDefinition } from '../../core/ports';
import { keepPassphraseText } from '../../flows/encryption/askNewPassphrase';
import type { Cli } from '../cli';

/** Says where later commands get each secret, because none is stored. */
export function noteSecrets(
  { out, terminal: { env, laptop }, interactive }: Cli,
  config: ClusterConfig,
  system: SystemDefinition,
): void {
  // A server stores them.
  if (laptop !== undefined) return;
  const needs = secretNeeds(config, system);
  for (const { title, reference, opens } of needs) {
    const variable = 'env' in reference ? reference.env : secretVariable(reference.secret);
    if (interactive && (env[variable] || env[`${variable}_FILE`])) continue;
    const source = 'env' in reference ? 'Set' : 'Enter it when asked, or set';
    out.note(`The ${title} is not stored.\n  ${source} ${variable}.`);
    if (opens !== undefined) out.note(`  ${keepPassphraseText(system.capabilities)}`);
  }
  const named = needs.flatMap(({ reference }) => ('env' in reference ? reference.env : []));
  for (const variable of system.secretVariables ?? []) {
    if (!env[variable] || named.includes(variable)) continue;
    out.note(`${variable} is not stored. If the cluster needs it, set it for each backup.`);
  }
}
