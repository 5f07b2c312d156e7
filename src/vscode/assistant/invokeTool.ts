import * as vscode from 'vscode';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ToolName } from '../../ids';
import { machineTitle } from '../../sheets/silence';
import { editorErrors } from '../editorErrors';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import { shownProblem } from './problems';
import type { ToolContext } from './tool';
import { runTool } from './tools';

/**
 * Runs a tool for a language model, without prompting. A `when` clause only hides a tool, so trust is checked here too.
 *
 * @throws an error whose message is meant for the model; the log has the original
 */
export async function invokeTool(
  services: Services,
  name: ToolName,
  input: unknown,
  token: vscode.CancellationToken,
): Promise<vscode.LanguageModelToolResult> {
  const stop = new AbortController();
  const listener = token.onCancellationRequested(() => stop.abort());
  if (token.isCancellationRequested) stop.abort();
  try {
    if (!vscode.workspace.isTrusted) {
      throw editorErrors.untrusted({ message: 'This workspace is not trusted.' });
    }
    if (services.store.state === 'loading') await services.store.reload();
    const result = await runTool(name, input, toolContext(services, stop.signal));
    services.log.info(`The assistant used ${name}.`);
    const text = new vscode.LanguageModelTextPart(JSON.stringify(result));
    return new vscode.LanguageModelToolResult([text]);
  } catch (error) {
    if (isCancellation(error)) throw new vscode.CancellationError();
    const info = toErrorInfo(error);
    services.log.warn(`${name}: ${info.code}: ${info.message} ${info.next}`);
    const { code, problem, next } = shownProblem(info);
    // eslint-disable-next-line preserve-caught-error -- the cause can quote the cluster's data
    throw new Error(`${problem} ${next} [${code}]`);
  } finally {
    listener.dispose();
  }
}

function toolContext(services: Services, signal: AbortSignal): Omit<ToolContext, 'zone'> {
  const { store, machines, log } = services;
  return {
    entries: store.entries,
    configProblems: store.problems,
    silentMachines: store.unknownMachines.map(machineTitle),
    call: (on, method, params, { own = false } = {}) =>
      machines.of(on).call(method, params, { own, signal }),
    resolve: (entry) => store.resolve(entry, 'stored'),
    decryptionOf: (entry) => configuredDecryption(services, entry),
    logProblem: ({ code, message, next }) => log.warn(`Assistant: ${code}: ${message} ${next}`),
    safetyBackup: isSafetyBackupEnabled(),
    now: new Date(),
  };
}
