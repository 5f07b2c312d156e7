import * as vscode from 'vscode';
import { ACTIVITY_LOG_SCHEME } from '../editors/activityLogDocuments';
import type { Services } from '../services';
import { ageText } from '../../text/figures';
import { activityTitle } from '../tree/activityTree';
import type { ActivityNode } from '../tree/activityTree';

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
  const nodes = await services.activities.getChildren();
  const cancellable = nodes.filter(({ activity }) => services.activities.isLocal(activity.id));
  return pickActivity(
    services,
    cancellable,
    'Select an activity to cancel',
    'Nothing runs in this window.',
  );
}

async function pickAnyActivity(services: Services): Promise<ActivityNode | undefined> {
  const nodes = await services.activities.getChildren();
  return pickActivity(
    services,
    nodes,
    'Select an activity to show its log',
    'Nothing has run yet.',
  );
}

async function pickActivity(
  services: Services,
  nodes: ActivityNode[],
  placeHolder: string,
  emptyMessage: string,
) {
  if (nodes.length === 0) {
    void services.ui.info(emptyMessage);
    return undefined;
  }
  const items = nodes.map((node) => ({
    label: activityTitle(node.activity),
    description: `${node.activity.state} · ${ageText(new Date(node.activity.started), new Date())}`,
    node,
  }));
  return (await services.ui.pick(items, { placeHolder }))?.node;
}
