import { dirname } from 'node:path';
import * as vscode from 'vscode';
import { samePath } from '../../core/util/paths';
import { ownerText } from '../../host/state/activityOwnerLabel';
import { dismiss } from '../ui/dismissal';
import { ACTIVITY_LOG_SCHEME } from './activityLogDocuments';
import type { Services } from '../services';
import { ageText } from '../../text/figures';
import { activityTitle, type MachineActivity } from './activityRows';
import type { ActivityNode } from './activityTree';

/** Cancels an activity of any window, command or agent. */
export async function cancelActivity(services: Services, node?: ActivityNode): Promise<void> {
  const { activity } = node ?? (await pickRunningActivity(services));
  await services.activities.cancel(activity);
}

/** *Show Log*: opens the log of an activity. The title bar of a view may pass a row that is no activity. */
export async function showActivityLog(
  services: Services,
  node?: Partial<ActivityNode>,
): Promise<void> {
  const activity = node?.activity ?? (await pickAnyActivity(services))?.activity;
  if (activity === undefined) return;
  if (node?.isClicked && activity.kind === 'restore' && (await showRestore(services, activity)))
    return;
  const uri = vscode.Uri.from({
    scheme: ACTIVITY_LOG_SCHEME,
    path: `/${activityTitle(activity)}.log`,
    query: activity.id,
    fragment: activity.server ?? '',
  });
  const document = await vscode.workspace.openTextDocument(uri);
  await vscode.window.showTextDocument(document, { preview: true });
}

/** Returns false if the restore has no page. */
async function showRestore(services: Services, activity: MachineActivity): Promise<boolean> {
  const { id, cluster, from, server } = activity;
  // Another folder may have a cluster of that name, whose backup folder has no record of this restore.
  const isOwn = (file: string) =>
    server !== undefined || from === undefined || samePath(dirname(file), from);
  const entry = services.store
    .entriesOn(activity)
    .find(({ config }) => config.name === cluster && isOwn(config.file));
  if (entry === undefined) return false;
  const { showRecordedRestore } = await import('../restore/showRecordedRestore');
  return showRecordedRestore(services, entry, { restoreId: id });
}

async function pickRunningActivity(services: Services): Promise<ActivityNode> {
  const cancellable = services.activities.list().filter(({ state }) => state === 'running');
  if (cancellable.length === 0) {
    void services.ui.info('Nothing is running.');
    dismiss();
  }
  const placeHolder = 'Select an activity to cancel';
  return (await services.ui.pick(cancellable.map(activityItem), { placeHolder, isConsent: true }))
    .node;
}

/** Also offers the full log, and opens it if that is picked or nothing has run yet. */
async function pickAnyActivity(services: Services): Promise<ActivityNode | undefined> {
  const full = { label: 'Full Log', description: 'all messages of this window', node: undefined };
  const items = services.activities.list().map(activityItem);
  const picked =
    items.length === 0
      ? full
      : await services.ui.pick([full, ...items], { placeHolder: 'Select a log' });
  if (picked === full) services.log.show();
  return picked.node;
}

function activityItem(activity: MachineActivity) {
  return {
    label: activityTitle(activity),
    description: `${activity.state} · ${ageText(new Date(activity.started), new Date())}`,
    detail: `Started by ${ownerText(activity.by)}`,
    node: { kind: 'activity', activity } as const,
  };
}
