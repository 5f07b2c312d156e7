import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { messageOf } from '../../core/errors';
import type { Environment } from '../../core/util/environment';
import type { RunnableRelease } from '../../runtime/program/installedReleases';
import { updateLauncher } from '../../runtime/program/updateLauncher';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import { type AgentProcess, describeProcess, PREDECESSOR_VARIABLE } from './agentProcess';
import type { ListenAddress } from './listenAddress';
import { checkProgram, type ProgramState } from './programCheck';

/** Asks the predecessor to start the next release, so that updates leave no chain of processes. EX_TEMPFAIL. */
const EXIT_SUPERSEDED = 75;

export interface AgentChoices {
  /** False with --no-listen. */
  listen: ListenAddress | false;
  once?: boolean;
}

/**
 * `agent`: runs the schedules, and for a scheduler with the newest installed release. That runs as a child, because a
 * service may not write to its launcher, and its unit may not restart it.
 *
 * @param env as the process got it
 */
export async function runNewestAgent(
  cli: Cli,
  choices: AgentChoices,
  env: Environment,
): Promise<void> {
  const { signal, log } = cli.context;
  const own = await describeProcess(cli, env, choices.once === true);
  const state = await checkProgram(own, signal);
  let { successor } = state;
  if (successor === undefined) {
    if (own.isScheduled)
      await updateLauncher(own.script, env).catch((error: unknown) => log.debug(messageOf(error)));
    successor = await runThisRelease(cli, choices, own, state);
    if (successor !== undefined && own.hasPredecessor) {
      cli.outcome.exit = EXIT_SUPERSEDED;
      return;
    }
  }
  while (successor !== undefined && !signal.aborted) {
    const code = await runSuccessor(cli, successor, env);
    if (code !== EXIT_SUPERSEDED) {
      cli.outcome.exit = code;
      return;
    }
    successor = (await checkProgram(own, signal)).successor ?? successor;
  }
}

/** Returns the release for which the agent has stopped. */
async function runThisRelease(
  given: Cli,
  { once: isOnce, listen }: AgentChoices,
  own: AgentProcess,
  state: ProgramState,
): Promise<RunnableRelease | undefined> {
  const { prepareAgent } = await import('./prepareAgent');
  if (isOnce === true) {
    // This run was started only for that.
    if (await (await import('./requestedTests')).sendRequestedTest(given)) return undefined;
    const prepared = await prepareAgent(given);
    await (await import('./selfTest')).testIfDue(given, 'once');
    await (await import('./runOnce')).runOnce(prepared, given, state.problem);
    return undefined;
  }
  // A person or a script gets the error. A service waits for the correction.
  if (!own.isScheduled) await given.configuration();
  const ended = new AbortController();
  const signal = AbortSignal.any([given.context.signal, ended.signal]);
  const cli = { ...given, context: { ...given.context, signal } };
  const { runAgent } = await import('./runAgent');
  const prepared = await prepareAgent(cli);
  return runAgent(prepared, cli, listen || undefined, { own, state }).finally(() => ended.abort());
}

async function runSuccessor(
  { argv, context, services, out }: Cli,
  { node, script, version }: RunnableRelease,
  env: Environment,
): Promise<number> {
  out.logEntry(context.clock.now(), 'info', `Going over to Cluster Backup ${version}: ${script}`);
  const child = spawn(node, [script, ...argv], {
    env: { ...env, ELECTRON_RUN_AS_NODE: '1', [PREDECESSOR_VARIABLE]: String(process.pid) },
    stdio: 'inherit',
    windowsHide: true,
  });
  const stop = () => child.kill();
  context.signal.addEventListener('abort', stop);
  const removeHangUpListener = services.onHangUp(() => child.kill('SIGHUP'));
  try {
    await once(child, 'exit');
    return child.exitCode ?? (context.signal.aborted ? EXIT.done : EXIT.failed);
  } finally {
    context.signal.removeEventListener('abort', stop);
    removeHangUpListener();
  }
}
