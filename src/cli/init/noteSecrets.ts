import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import { secretVariable } from '../../core/config/secrets';
import type { SystemDefinition } from '../../core/ports';
import type { Cli } from '../cli';

/** Says where later commands get each secret, because none is stored. */
export function noteSecrets(
  { out, terminal: { env }, interactive }: Cli,
  config: ClusterConfig,
  system: SystemDefinition,
): void {
  const needs = secretNeeds(config, system);
  for (const { title, reference, opens } of needs) {
    const variable = 'env' in reference ? reference.env : secretVariable(reference.secret);
    if (interactive && (env[variable] || env[`${variable}_FILE`])) continue;
    const source = 'env' in reference ? 'Set' : 'Enter it when asked, or set';
    out.note(`The ${title} is not stored.\n  ${source} ${variable}.`);
    if (opens === undefined) continue;
    out.note('  Keep a copy in a safe place: without it, nobody can open the backups.');
    if (interactive && process.platform !== 'win32') out.note(fileLines(config.name, variable));
  }
  const named = needs.flatMap(({ reference }) => ('env' in reference ? reference.env : []));
  for (const variable of system.secretVariables ?? []) {
    if (!env[variable] || named.includes(variable)) continue;
    out.note(`${variable} is not stored. If the cluster needs it, set it for each backup.`);
  }
}

/** The lines ask for the passphrase and generate none, because a backup may have one by then. */
function fileLines(cluster: string, variable: string): string {
  return [
    '  To keep it in a file of your own, paste these lines afterwards:',
    `    export ${variable}_FILE=~/.${cluster}.passphrase`,
    `    (umask 077; set -C; printf 'Passphrase: '; stty -echo; head -n 1 > "$${variable}_FILE"; stty echo)`,
  ].join('\n');
}
