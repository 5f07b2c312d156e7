import { previousValuesText, previousValuesVariable } from '../core/config/secrets';
import type { RunContext } from '../core/ports';
import type { StartedSchedules } from '../core/schedule/scheduleTest';
import type { Operations } from '../runtime/operations';
import { readPreviousSecrets } from '../runtime/secrets/environmentSecret';
import { storeAgentSecrets } from './agentSecrets';
import type { LastingWork } from './lastingWork';
import type { SecretHandles } from './secretHandles';
import type { Environment } from '../core/util/environment';

/** All that a connection to a server offers. */
export type ServerOperations = Operations & ReturnType<typeof createServerOperations>;

/** @param env has the stored secrets */
export type StartSchedules = (env: Environment, context: RunContext) => Promise<StartedSchedules>;

interface Parts {
  startSchedules: StartSchedules;
  handles: SecretHandles;
  work: LastingWork;
  userConfigFile: string;
  /** With the stored secrets. */
  env: Environment;
}

/** The operations that only a server has. */
export function createServerOperations({
  startSchedules,
  handles,
  work,
  userConfigFile,
  env,
}: Parts) {
  return {
    /** Returns handles for a secret, and for its previous values. */
    lookUpSecret: ({ variable }: { variable: string }) => handles.lookUp(env, variable),

    /** Returns a handle for a file with an OpenPGP key. */
    lookUpKeyFile: ({ path }: { path: string }) => handles.ofKeyFile(path),

    /** @param p.previous passphrases, or their handles, that still open older backups; the known ones are kept */
    async storeSecret({
      variable,
      value,
      previous = [],
    }: {
      variable: string;
      value?: string | undefined;
      previous?: readonly string[];
    }) {
      await storeAgentSecrets(userConfigFile, async (stored) => {
        const kept = new Set([
          ...previous,
          ...(await readPreviousSecrets({ ...env, ...stored }, variable)),
        ]);
        return {
          ...(value !== undefined && { [variable]: value }),
          ...(previous.length > 0 && {
            [previousValuesVariable(variable)]: previousValuesText(kept),
          }),
        };
      });
    },

    /**
     * Lets systemd or cron run the policies, or renews that. Both begin at once with a test, and then with what is due.
     * The call ends after the test, or with cron after the whole run.
     *
     * @throws `install.schedules`
     */
    startSchedules: (_: object, context: RunContext) => startSchedules(env, context),

    followWork: ({ id }: { id: string }, context: RunContext) => work.follow(id, context),
  };
}
