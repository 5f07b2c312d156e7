import * as vscode from 'vscode';
import { ACTIVITY_LOG_SCHEME } from './activityLogDocuments';
import type { Services } from '../services';
import { ageText } from '../../text/figures';
import { activityTitle } from './activityRows';
import type { Activity } from '../../core/operations/activity';
import type { ActivityNode } from './activityTree';

/** Cancels an activity that runs in this window. */
export async function cancelActivity(services: Services, node?: ActivityNode): Promise<void> {
  const id = node?.activity.id ?? (await pickRunningActivity(services))?.activity.id;
  if (id !== undefined) services.activities.cancel(id);
}

/** *Show Log*: opens the log of an activity. The title bar of a view may pass a row that is no activity. */
export async function showActivityLog(
  services: Services,
  node?: Partial<ActivityNode>,
): Promise<void> {
  const activity = node?.activity ?? (await pickAnyActivity(services))?.activity;
  if (activity === undefined) return;
  const uri = vscode.Uri.from({
    scheme: ACTIVITY_LOG_SCHEME,
    path: `/${activityTitle(activity)}.log`,
    query: activity.id,
  });
  const document = await vscode.workspace.openTextDocument(uri);
  await vscode.window.showTextDocument(document, { preview: true });
}

async function pickRunningActivity(services: Services): Promise<ActivityNode | undefined> {
  const all = await services.activities.list();
  const cancellable = all.filter(({ id }) => services.activities.isLocal(id));
  if (cancellable.length === 0) {
    void services.ui.info('Nothing runs in this window.');
    return undefined;
  }
  const placeHolder = 'Select an activity to cancel';
  return (await services.ui.pick(cancellable.map(activityItem), { placeHolder }))?.node;
}

/** Also offers the full log, and opens it if that is picked or nothing has run yet. */
async function pickAnyActivity(services: Services): Promise<ActivityNode | undefined> {
  const full = { label: 'Full Log', description: 'all messages of this window', node: undefined };
  const items = (await services.activities.list()).map(activityItem);
  const picked =
    items.length === 0
      ? full
      : await services.ui.pick([full, ...items], { placeHolder: 'Select a log' });
  if (picked === full) services.log.show();
  return picked?.node;
}

function activityItem(activity: Activity) {
  return {
    label: activityTitle(activity),
    description: `${activity.state} · ${ageText(new Date(activity.started), new Date())}`,
    node: { kind: 'activity', activity } as const,
  };
}
