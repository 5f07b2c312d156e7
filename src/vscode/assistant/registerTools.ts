import * as vscode from 'vscode';
import { tools } from '../../ids';
import type { Services } from '../services';

/** Offers the read-only tools to the editor's assistant. Their code loads on first use. */
export function registerTools(services: Services): vscode.Disposable {
  // Some editors that are based on VS Code lack this API.
  const { lm } = vscode as { lm?: Partial<typeof vscode.lm> };
  const registrations = Object.values(tools).flatMap(
    (name) =>
      lm?.registerTool?.(name, {
        invoke: async ({ input }, token) =>
          (await import('./invokeTool')).invokeTool(services, name, input, token),
      }) ?? [],
  );
  return vscode.Disposable.from(...registrations);
}
