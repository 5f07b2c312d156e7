import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import type { ToolName } from '../../../src/ids';

/** Calls a tool as the editor's assistant does, and returns the text that the model gets. */
export async function askTool(
  name: ToolName,
  input: object,
  token?: vscode.CancellationToken,
): Promise<string> {
  const options = { input, toolInvocationToken: undefined };
  const [part, ...rest] = (await vscode.lm.invokeTool(name, options, token)).content;
  assert.ok(part instanceof vscode.LanguageModelTextPart && rest.length === 0);
  return part.value;
}
