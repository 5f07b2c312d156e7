import { succeeds } from '../../../core/util/catchErrors';
import type { StartRehearsalSystem } from '../../../core/ports';
import { shellScript } from '../../../text/script';
import { swarmErrors } from '../errors';
import { openEngine } from '../engine/client';
import { resolveEngineTarget } from '../engine/target';
import {
  checkIsolation,
  type IsolatedServer,
  isolatedSocket,
  startIsolated,
} from '../../shared/isolatedProgram';
import { waitOrExplainFailure } from '../../shared/rehearsalProgram';
import { swarmConnectionSchema } from '../config/schema';
import { startOnConfiguredEngine } from './configuredEngine';
import { createRehearsalSwarm } from './rehearsalSwarm';
import { nodeNamesIn, planSingleNodeRounds } from './rounds';
import startEngine from './startEngine.sh';

const ENGINE: IsolatedServer = {
  title: 'Docker',
  programs: ['dockerd', 'containerd', 'hostname'],
  optionalPrograms: ['runc'],
  refuse: ({
    message,
    next = 'Add their folders to the PATH, or name an unused engine in "policy.rehearse.host".',
  }) => swarmErrors.noScratch({ message, next }),
};

/** Creates a rehearsal's swarm on an isolated `dockerd`. If the configuration names an engine, that is used instead. */
export const startRehearsalSystem: StartRehearsalSystem = async (options, context) => {
  const { folder, env, contents, on } = options;
  const { signal } = context;
  if (on !== undefined) return startOnConfiguredEngine(on, options, context);
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    throw swarmErrors.noScratch({
      message: 'A full rehearsal starts its own Docker engine, which needs Linux and root.',
    });
  }
  await checkIsolation(ENGINE, env);
  const [node = 'rehearsal'] = nodeNamesIn(contents);
  const connection = { host: `unix://${isolatedSocket(ENGINE, folder)}` };
  const target = await resolveEngineTarget(swarmConnectionSchema.parse(connection), {});
  const engine = openEngine(target, {});
  const script = { script: shellScript([startEngine]), args: [node, connection.host] };
  const program = startIsolated(ENGINE, folder, script, env);
  try {
    const responds = () => succeeds(engine.apiVersion(signal));
    const failure = await waitOrExplainFailure(responds, program.ended, signal);
    if (failure !== undefined) {
      throw swarmErrors.noScratch({
        message: `The Docker engine of the rehearsal did not start: ${failure}`,
      });
    }
    await createRehearsalSwarm(engine);
    return {
      connected: { name: 'rehearsal', system: 'swarm', connection, secrets: {} },
      // It reaches no registry, so it gets no login.
      env: { DOCKER_CONFIG: folder },
      title: 'a Docker engine of its own on this machine',
      ...(await planSingleNodeRounds(node, contents)),
      stop: program.stop,
    };
  } catch (error) {
    await program.stop();
    throw error;
  } finally {
    await engine.close();
  }
};
