import type { RunContext } from '../../core/ports';
import type { SetupCaller } from '../../flows/setup/caller';
import { readKeyFile } from '../../runtime/cluster/resolvedCluster';
import { changeConfigFile, readConfigText } from '../../runtime/setup/configFiles';
import type { Cli } from '../cli';
import { createSecretLookup, rememberSecret } from '../secrets';
import { terminalDialog } from '../terminal/terminalDialog';
import { locationPrompts } from './locationPrompts';
import { machineZone } from '../../core/time/timeZone';

type Operation = (params: unknown, context: RunContext) => Promise<never>;

/** Runs a set-up in this process. Typed secrets stay in its memory, except those of recipients. */
export function terminalCaller(cli: Cli, file: string, canAsk = cli.interactive): SetupCaller {
  return {
    dialog: terminalDialog(cli, canAsk),
    machine: {
      async call(method, params, { signal = cli.context.signal } = {}) {
        const operation = (await cli.operations())[method] as Operation;
        return operation(params, { ...cli.context, signal });
      },
    },
    timeZone: cli.terminal.laptop?.timeZone ?? machineZone(),
    files: [{ label: file, file }],
    readConfig: async () => (await readConfigText(file))?.text ?? '',
    changeConfig: changeConfigFile,
    locationPrompts: (config) => locationPrompts(cli, config),
    secrets: {
      stored: createSecretLookup(cli, false),
      storedOrPrompt: createSecretLookup(cli, true),
      store: (need, value) => rememberSecret(cli, need, value),
      keyFile: readKeyFile,
    },
    schedules: async () => ({
      userConfigFile: (await cli.services.folders()).configFile,
      isOnlyStore: true,
    }),
  };
}
