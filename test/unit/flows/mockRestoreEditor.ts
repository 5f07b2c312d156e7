import Module, { createRequire } from 'node:module';
import { isCancellation } from '../../../src/core/errors';
import type { PlanRequest, ShownPlan, Way } from '../../../src/runtime/messages/planMessages';
import type { Services } from '../../../src/vscode/services';
import type { ClusterEntry } from '../../../src/vscode/store/clusterStore';
import { dismiss } from '../../../src/vscode/ui/dismissal';
import { backup, cluster, ID } from '../cli/mocks';

/** Stands for whatever has no effect on a restore: each member can be called, and does nothing. */
const IGNORED: object = new Proxy(function () {}, {
  get: (_, name) => (name === 'then' ? undefined : IGNORED),
});
const ignoringOthers = (members: object) =>
  new Proxy(members, { get: (_, name) => Reflect.get(name in members ? members : IGNORED, name) });

/** The answers that the user has not given yet. */
let pending: string[] = [];

/** The user starts each plan, and closes the page after the last answer. */
function mockPlanPage() {
  let send: (request: PlanRequest) => void;
  let onClose: () => void;
  return ignoringOthers({
    onDidDispose: (listener: () => void) => (onClose = listener),
    dispose: () => onClose(),
    webview: {
      asWebviewUri: () => '',
      onDidReceiveMessage: (listener: typeof send) => (send = listener),
      postMessage: ({ shown: { state, outcome, edit } }: { shown: ShownPlan }) => {
        if (state !== 'planned' || outcome !== undefined) return;
        setImmediate(send, pending.length > 0 ? { type: 'restore', edit } : { type: 'close' });
      },
    },
  });
}

const MOCK_VSCODE = {
  env: { language: 'en' },
  workspace: {
    isTrusted: true,
    getConfiguration: () => ({ get: (_: string, usual: unknown) => usual }),
  },
  window: ignoringOthers({
    createWebviewPanel: mockPlanPage,
    withProgress: (_: object, work: (...parts: object[]) => unknown) => work(IGNORED, IGNORED),
  }),
  EventEmitter: IGNORED,
  ProgressLocation: IGNORED,
  Uri: IGNORED,
  ViewColumn: IGNORED,
};

/** Other tests have other mocks of the editor, so its modules are not shared with them. */
async function loadCommands() {
  const { cache } = createRequire(__filename);
  const forgetEditor = () => {
    for (const file of Object.keys(cache))
      if (/src[\\/]vscode[\\/]/.test(file)) Reflect.deleteProperty(cache, file);
  };
  const { require: original } = Module.prototype;
  Module.prototype.require = function (this: Module, id: string) {
    return id === 'vscode' ? MOCK_VSCODE : original.call(this, id);
  };
  forgetEditor();
  try {
    return {
      ...(await import('../../../src/vscode/restore/restoreFrom')),
      ...(await import('../../../src/vscode/restore/resolveRestore')),
    };
  } finally {
    Module.prototype.require = original;
    forgetEditor();
  }
}

/**
 * Runs the editor's restore, or a way out, and returns its questions.
 *
 * @param answers as in a terminal: the cluster's name confirms
 */
export async function restoreInMockEditor(
  operations: Record<string, (params: never) => Promise<unknown>>,
  answers: readonly string[],
  way: Way | undefined,
): Promise<string[]> {
  const { restoreFrom, resolveRestore } = await loadCommands();
  pending = [...answers];
  const asked: string[] = [];
  const ask = async (question: string) => {
    asked.push(question);
    return pending.shift() ?? dismiss();
  };
  const entry = {
    config: cluster(),
    definition: { capabilities: {} },
    backups: [],
  } as unknown as ClusterEntry;
  const passOn = (_: unknown, running: unknown) => running;
  const services = ignoringOthers({
    ui: ignoringOthers({
      input: ({ prompt }: { prompt: string }) => ask(prompt),
      confirm: async ({ message }: { message: string }) => {
        if ((await ask(message)) !== 'prod') dismiss();
      },
    }),
    machines: { of: () => ({ call: (name: string, params: never) => operations[name]?.(params) }) },
    store: ignoringOthers({
      entries: [entry],
      findBackup: () => ({ entry, backup: { id: ID, created: 0, files: [backup()] } }),
      refreshAfter: passOn,
    }),
    policyStatus: { whileRestoring: passOn },
    activities: { track: () => IGNORED },
  }) as Services;
  const { path } = backup();
  const source = { ref: { kind: 'file', path } as const, name: path, configured: {} };
  try {
    if (way) await resolveRestore(services, { entry, way });
    else await restoreFrom(services, entry, source, { dryRun: false });
  } catch (error) {
    if (!isCancellation(error)) throw error;
  }
  return asked;
}
