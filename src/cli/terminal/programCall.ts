import { AsyncLocalStorage } from 'node:async_hooks';
import {
  commandArguments,
  commandText,
  type CommandType,
  fixAction,
  type FixOrType,
} from '../../core/fixAction';

const serverOfInvocation = new AsyncLocalStorage<string>();

/** Runs an invocation for a user who knows this machine as a server of that name. */
export function invokeAsServer<T>(name: string, invocation: () => T): T {
  return serverOfInvocation.run(name, invocation);
}

/**
 * Returns how a command for this invocation's user begins. It names the server, because a laptop may have a cluster of the
 * same name. Not for text that is stored, such as a log or a unit: others read that.
 */
export function programCall(): string {
  return userCommand([]);
}

/** A whole command, as in `programCall`. */
export function userCommand(args: readonly string[]): string {
  return commandText([...serverOption(), ...args]);
}

/** The command of an action, as in `programCall`. */
export function actionCommand(
  fix: FixOrType<CommandType>,
  cluster?: string,
  ...options: string[]
): string {
  const action = fixAction<CommandType>(fix);
  return userCommand([...commandArguments(action, cluster), ...options]);
}

/** The user's name for this machine, if it is a server. */
export const invokedServer = (): string | undefined => serverOfInvocation.getStore();

export function serverOption(): string[] {
  const server = invokedServer();
  return server === undefined ? [] : ['--server', server];
}
