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

/** Opens the log of an activity. */
export async function showActivityLog(services: Services, node?: ActivityNode): Promise<void> {
  const chosen = node ?? (await pickAnyActivity(services));
  if (chosen === undefined) return;
  const { activity } = chosen;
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
  return pickActivity(
    services,
    cancellable,
    'Select an activity to cancel',
    'Nothing runs in this window.',
  );
}

async function pickAnyActivity(services: Services): Promise<ActivityNode | undefined> {
  const all = await services.activities.list();
  return pickActivity(services, all, 'Select an activity to show its log', 'Nothing has run yet.');
}

async function pickActivity(
  services: Services,
  activities: readonly Activity[],
  placeHolder: string,
  emptyMessage: string,
) {
  if (activities.length === 0) {
    void services.ui.info(emptyMessage);
    return undefined;
  }
  const items = activities.map((activity) => ({
    label: activityTitle(activity),
    description: `${activity.state} · ${ageText(new Date(activity.started), new Date())}`,
    node: { kind: 'activity', activity } as const,
  }));
  return (await services.ui.pick(items, { placeHolder }))?.node;
}
