import { type SecretNeed, secretVariable } from '../../core/config/secrets';
import type { InstalledAgent } from '../../host/environment/installedAgent';
import { readSecretStore } from '../../host/environment/secretStore';
import { userFolders } from '../../host/environment/userFolders';
import { readPreviousSecrets } from '../../runtime/secrets/environmentSecret';
import { replacementOf, servesConfiguration } from '../../runtime/secrets/replacedPassphrase';
import { storeAgentSecrets, storePassphrase } from '../../servers/agentSecrets';
import type { MachineSecrets } from './machineSecrets';

/** Returns the user's stored passphrases, if they list this one as a previous one. */
export async function storedReplacementOf({ reference, file }: SecretNeed, own: string) {
  const variable = 'env' in reference ? reference.env : secretVariable(reference.secret);
  const userConfigFile = userFolders(process.env).configFile;
  // The schedules report a store that can't be read.
  const { store } = (await readSecretStore(userConfigFile).catch(() => undefined)) ?? {};
  if (store === undefined || file === undefined) return undefined;
  const replacement = await replacementOf(store, variable, own);
  const machine = { userConfigFile, env: process.env };
  return replacement && (await servesConfiguration(store, file, machine)) ? replacement : undefined;
}

/** Changes a secret for the schedules and the terminal too, if they have the one that it replaces. No other secret is copied unasked. */
export async function changeForSchedules(
  { stored }: Pick<MachineSecrets, 'stored'>,
  need: SecretNeed,
  value: string,
): Promise<void> {
  const { reference, file: config } = need;
  if ('env' in reference || config === undefined) return;
  const userConfigFile = userFolders(process.env).configFile;
  const variable = secretVariable(reference.secret);
  const { store } = await readSecretStore(userConfigFile);
  const present = store.variables[variable];
  if (present === undefined) return;
  if (!(await servesConfiguration(store, config, { userConfigFile, env: process.env }))) return;
  const isMisread = variable in store.misread;
  if (!isMisread && (present === value || present !== (await stored(need)))) return;
  if (need.opens === undefined)
    return storeAgentSecrets(userConfigFile, () => Promise.resolve({ [variable]: value }));
  const previous = (await stored.previous?.(need)) ?? [];
  await storePassphrase(userConfigFile, { variable, value, previous, config });
}

/** Takes over a passphrase that was changed in a terminal. Otherwise, the editor would offer to undo that change. */
export async function adoptChangedPassphrase(
  secrets: Pick<MachineSecrets, 'stored' | 'store' | 'acceptPrevious'>,
  need: SecretNeed,
  agent: InstalledAgent,
): Promise<void> {
  if ('env' in need.reference || need.opens === undefined) return;
  const variable = secretVariable(need.reference.secret);
  const current = agent.secrets.get(variable);
  const own = await secrets.stored(need).catch(() => undefined);
  if (current === undefined || own === undefined) return;
  const previous = await readPreviousSecrets(Object.fromEntries(agent.secrets), variable);
  if (own !== current && !previous.includes(own)) return;
  const known = [own, ...((await secrets.stored.previous?.(need)) ?? [])];
  const isMisread = agent.misread?.includes(variable) === true;
  for (const value of isMisread ? [current, ...previous] : previous)
    if (!known.includes(value)) await secrets.acceptPrevious(need, value);
  if (own !== current && !isMisread) await secrets.store(need, current);
}
