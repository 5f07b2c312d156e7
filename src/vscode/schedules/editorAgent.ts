// Loaded only when this window starts to run schedules.
import { existsSync } from 'node:fs';
import { ulid } from 'ulid';
import * as vscode from 'vscode';
import {
  createAgentConfiguration,
  findMissingSecrets,
} from '../../runtime/setup/agentConfiguration';
import { type AgentOperations, createAgentWork } from '../../runtime/unattended/agentWork';
import { createHooks } from '../../runtime/unattended/hooks';
import { ListingGuard } from '../../runtime/storage/listingGuard';
import { systemClock } from '../../runtime/unattended/systemClock';
import { openAgentMemory } from '../../host/state/agentMemory';
import { createAgent } from '../../core/agent/agent';
import type { Agent } from '../../core/agent/ports';
import type { SecretNeed } from '../../core/config/secrets';
import type { RunContext } from '../../core/ports';
import { withLogPrefix } from '../logPrefix';
import { assertApproved } from '../secrets/approvals';
import type { Services } from '../services';
import { editorProxyVariables, networkEnvironment } from '../settings';
import { wasDismissed } from '../ui/dismissal';
import { messageFrom } from '../ui/messages/message';

type AgentServices = Omit<Services, 'schedules'>;

/**
 * Creates an agent that uses this window's operations and stored secrets. It never prompts: a missing secret is
 * reported once, with a button to enter it.
 *
 * @param signal cancels its notifications; the agent itself is stopped by the signal passed to `run`
 */
export function createEditorAgent(
  services: AgentServices,
  signal: AbortSignal,
): { agent: Agent; dispose(): void } {
  const { store } = services;
  const { local } = services.machines;
  const { secrets } = local;
  const log = withLogPrefix(services.log, 'Schedules');
  const lookup = secrets.stored;
  const configuration = createAgentConfiguration({
    files: () => local.configFiles().filter((file) => existsSync(file)),
    defaultBackupFolder: local.folders.backupFolder,
    log,
  });
  const shared = { configuration, lookup, log, listings: new ListingGuard() };
  const work = createAgentWork({
    ...shared,
    operations: createAgentOperations(services),
    runner: 'editor',
    clock: systemClock,
  });
  const { state } = local.folders;
  const env = networkEnvironment();
  const hooks = createHooks({ ...shared, env, signal, state });
  const memory = openAgentMemory(state);
  const agent = createAgent({ work, hooks, memory, clock: systemClock, log, random: Math.random });
  const reported = new Set<string>();
  const reportMissingSecrets = async () => {
    for (const { config } of store.entriesOn(local)) {
      if (config.policy === undefined) continue;
      for (const { need, message } of await findMissingSecrets(config, lookup)) {
        const key = JSON.stringify([need.reference, need.binding]);
        if (signal.aborted || reported.has(key)) continue;
        reported.add(key);
        void notifyMissingSecret(services, config.name, need, message).then((wasEntered) => {
          if (wasEntered) agent.wake();
        });
      }
    }
  };
  const subscriptions: vscode.Disposable[] = [
    vscode.workspace.onDidChangeConfiguration(() => Object.assign(env, editorProxyVariables())),
    // The configuration was reloaded.
    store.onDidChange((entry) => {
      if (entry !== undefined || store.state === 'loading') return;
      agent.wake();
      void reportMissingSecrets();
    }),
    secrets.onDidChange(() => agent.wake()),
  ];
  void reportMissingSecrets();
  return {
    agent,
    dispose: () => {
      for (const subscription of subscriptions) subscription.dispose();
    },
  };
}

/** Runs long operations in their own process, so that they can be cancelled in the Activity view. */
function createAgentOperations(services: AgentServices): AgentOperations {
  const { activities } = services;
  const { local } = services.machines;
  const runAsActivity = async <T>(
    { signal, progress }: RunContext,
    run: (
      activityId: string,
      options: { own: true; signal: AbortSignal; progress: RunContext['progress'] },
    ) => Promise<T>,
  ): Promise<T> => {
    const activityId = ulid();
    const abort = new AbortController();
    const ownership = activities.track(activityId, abort);
    try {
      return await run(activityId, {
        own: true,
        signal: AbortSignal.any([signal, abort.signal]),
        progress: (update) => {
          activities.progress(activityId, update);
          progress(update);
        },
      });
    } finally {
      ownership.dispose();
    }
  };
  return {
    scheduledBackup: async (p, c) => {
      await assertApproved(services, p.cluster, p.scope);
      return runAsActivity(c, (activityId, o) =>
        local.call('scheduledBackup', { ...p, activityId }, o),
      );
    },
    prune: (p, c) =>
      runAsActivity(c, (activityId, o) => local.call('prune', { ...p, activityId }, o)),
    scheduledCheck: (p, c) =>
      runAsActivity(c, (activityId, o) => local.call('scheduledCheck', { ...p, activityId }, o)),
    verifyCopies: (p, c) =>
      runAsActivity(c, (activityId, o) => local.call('verifyCopies', { ...p, activityId }, o)),
    rehearse: (p, c) =>
      runAsActivity(c, (activityId, o) => local.call('rehearse', { ...p, activityId }, o)),
    copyBackups: (p, c) =>
      runAsActivity(c, (activityId, o) => local.call('copyBackups', { ...p, activityId }, o)),
    cleanUpBackupFolder: (p, { signal }) => local.call('cleanUpBackupFolder', p, { signal }),
    verdictBackups: (p, { signal }) => local.call('verdictBackups', p, { signal }),
    listLocation: (p, { signal }) => local.call('listLocation', p, { signal }),
    status: (p, { signal }) => local.call('status', p, { signal }),
    resume: (p, { signal }) => local.call('resume', p, { signal }),
  };
}

/** @returns whether the user entered the secret */
async function notifyMissingSecret(
  { ui, machines, log }: AgentServices,
  cluster: string,
  need: SecretNeed,
  message: string,
): Promise<boolean> {
  const text = `Schedules of ${cluster} can't run: ${message}`;
  log.warn(text);
  if ('env' in need.reference) {
    void ui.warn({ ...messageFrom(text), next: 'Set it, then restart VS Code.' });
    return false;
  }
  const enter = 'Enter Secret…';
  if ((await ui.warn(messageFrom(text), enter)) !== enter) return false;
  return !(await wasDismissed(machines.local.secrets.ask(need)));
}
