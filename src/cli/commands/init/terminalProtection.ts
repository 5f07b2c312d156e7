import { resolve } from 'node:path';
import type { ClusterConfig } from '../../../core/config/parse';
import { secretNeeds } from '../../../core/config/secretNeeds';
import type { SystemDefinition } from '../../../core/ports';
import type { Cli } from '../../cli';
import { finishOnServer, keepSecretsOnServer } from '../../init/serverSchedules';
import { backUpCluster } from '../backup/backup';
import { loadConfiguration } from '../../configuration';
import { copyNewBackups } from '../../copyNewBackups';
import { requireSystem } from '../../secrets';
import { actionCommand, programCall } from '../../terminal/programCall';
import { isScheduled, noteSchedules } from '../../init/noteSchedules';
import { keepPassphraseText } from '../../../flows/encryption/askNewPassphrase';
import { noteSecrets } from '../../init/noteSecrets';
import { offerAgent } from '../../init/offerAgent';
import { type Fields } from '../../../flows/setup/caller';
import type { Protection, SetupOutcome } from '../../../flows/setup/protectCluster';

export function terminalProtection(cli: Cli): Protection {
  return {
    async backUp(config) {
      await keepSecretsOnServer(cli, [config]);
      const current = withCurrentConfiguration(cli);
      const made = await backUpCluster(current, config.name, {});
      if (made !== undefined) await copyNewBackups(current, [made]);
    },
    startSchedules: (config, outcome) =>
      startOrNoteSchedules(withCurrentConfiguration(cli), config, outcome),
  };
}

/** A command reads its configuration only once, but a set-up changes the file. */
export function withCurrentConfiguration(cli: Cli): Cli {
  const { services, terminal, context } = cli;
  return {
    ...cli,
    configuration: async () =>
      loadConfiguration(services, terminal, await cli.configurationFile(), context.log),
  };
}

async function startOrNoteSchedules(
  cli: Cli,
  config: ClusterConfig,
  { isBackedUp, mayStart }: SetupOutcome,
): Promise<void> {
  const { out, interactive } = cli;
  const { name } = config;
  const system = await requireSystem(cli, config);
  const reminder = keepPassphraseText(system.capabilities);
  if (cli.terminal.laptop !== undefined) {
    if (secretNeeds(config, system).some(({ opens }) => opens)) out.note(reminder);
    return finishOnServer(cli, [config], mayStart);
  }
  const hasCommand = interactive && isScheduled(config);
  if (!hasCommand) {
    noteSecrets(cli, config, system);
    noteSettingVariables(cli, system, config.connection);
  } else if (secretNeeds(config, system).some(({ opens }) => opens)) out.note(reminder);
  // A schedule makes its first backup at once.
  if (!hasCommand || !config.policy?.schedules?.length) {
    out.note(
      isBackedUp
        ? `To see your backups, run "${programCall()} list".`
        : `To make the first backup, run "${actionCommand('backUp', name)}".`,
    );
  }
  if (hasCommand && mayStart && (await offerAgent(cli, [config]))) return;
  if (interactive) await noteSchedules(cli, [config], 'To start it');
}

/** The test may have passed only because of a variable, such as a CA, that a scheduler will not have. */
function noteSettingVariables(
  { out, terminal }: Cli,
  { settingVariables = [], addressVariables = [] }: SystemDefinition,
  fields: Fields,
) {
  const isStored = (text: string) =>
    Object.values(fields).some((value) => value === text || value === resolve(text));
  const names = settingVariables.filter((name) => {
    const text = terminal.env[name];
    return text && !addressVariables.includes(name) && !isStored(text);
  });
  if (names.length === 0) return;
  out.note(`These variables are not stored: ${names.join(', ')}.`);
  out.note(
    '  If the cluster needs them, set them for cron and the agent too, or add their settings to the configuration.',
  );
}
