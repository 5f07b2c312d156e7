import * as vscode from 'vscode';
import { contextKeys } from '../../ids';

/** Ticks a step of the walkthrough. The key is reset at once, because VS Code reacts only to changes of its value. */
export async function finishWalkthroughStep(step: 'add' | 'backUp'): Promise<void> {
  await vscode.commands.executeCommand('setContext', contextKeys.done, step);
  await vscode.commands.executeCommand('setContext', contextKeys.done, '');
}
