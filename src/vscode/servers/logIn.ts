import { fromErrorInfo, throwIfCancelled } from '../../core/errors';
import { withAskpass } from '../../servers/askpass';
import { type LoginOptions, ServerLogin } from '../../servers/login';
import type { Server } from '../../servers/serverList';
import type { ServerMachine } from '../machines/serverMachine';
import type { Services } from '../services';
import { editorProxyVariables } from '../settings';
import { unlessDismissed } from '../ui/dismissal';
import { withProgress, withStatusBarProgress } from '../ui/progress';
import { askSshQuestion } from './askSshQuestion';

/** Makes the login to a listed server the window's connection. @throws `server.*` */
export async function connectWith(
  { machines, store }: Services,
  login: ServerLogin,
): Promise<ServerMachine> {
  const { name } = login.server;
  try {
    await machines.reloadServers();
    const machine = machines.serverNamed(name);
    await withStatusBarProgress(`Reading the clusters of ${name}`, () =>
      machine.connection.connect(login).finally(() => store.reload(machine)),
    );
    const error = store.mirrorOf(machine)?.silence?.error;
    if (error !== undefined) throw fromErrorInfo(error);
    return machine;
  } catch (error) {
    login.close();
    throw error;
  }
}

/** Lets ssh ask its questions. @throws `core.cancelled`, `server.*` */
export function logIn(services: Services, server: Server): Promise<ServerLogin> {
  const abort = new AbortController();
  const start = async (options: LoginOptions) => {
    throwIfCancelled(abort.signal);
    const login = new ServerLogin(server, {
      ...options,
      env: { ...options.env, ...editorProxyVariables() },
    });
    abort.signal.addEventListener('abort', () => login.close());
    await login.run('true');
    return login;
  };
  const ask = async (kind: string, question: string) => {
    // The ssh process waits for a reply, also if the user gives no answer.
    const answer = await unlessDismissed(askSshQuestion(services.ui, server.name, kind, question));
    if (answer === undefined) abort.abort();
    return answer;
  };
  // On Windows, a question of the server would pass through cmd.exe, which could run a part of it.
  const connect = () =>
    process.platform === 'win32'
      ? start({ env: process.env })
      : withAskpass(services.context.asAbsolutePath('dist/workers'), ask, (env) =>
          start({ env, mayPrompt: true }),
        );
  return withProgress(`Connecting to ${server.name}`, connect, abort);
}
