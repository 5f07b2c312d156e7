import * as vscode from 'vscode';
import { ACTIVITY_LOG_SCHEME } from '../activityLogs';
import type { Services } from '../services';
import { ageText } from '../../text/figures';
import { activityTitle } from '../tree/activityTree';
import type { ActivityNode } from '../tree/activityTree';

/** Cancels an activity that runs in this window. */
export async function cancelActivity(services: Services, node?: ActivityNode): Promise<void> {
  const id = node?.activity.id ?? (await pickRunning(services))?.activity.id;
  if (id !== undefined) services.activities.cancel(id);
}

/** Opens the log of an activity. */
export async function showActivityLog(services: Services, node?: ActivityNode): Promise<void> {
  const chosen = node ?? (await pickAny(services));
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

async function pickRunning(services: Services): Promise<ActivityNode | undefined> {
  const nodes = await services.activities.getChildren();
  const own = nodes.filter(({ activity }) => services.activities.isOwn(activity.id));
  return pick(services, own, 'Select an activity to cancel', 'Nothing runs in this window.');
}

async function pickAny(services: Services): Promise<ActivityNode | undefined> {
  const nodes = await services.activities.getChildren();
  return pick(services, nodes, 'Select an activity to show its log', 'Nothing has run yet.');
}

async function pick(services: Services, nodes: ActivityNode[], placeHolder: string, none: string) {
  if (nodes.length === 0) {
    void services.ui.info(none);
    return undefined;
  }
  const items = nodes.map((node) => ({
    label: activityTitle(node.activity),
    description: `${node.activity.state} · ${ageText(new Date(node.activity.started), new Date())}`,
    node,
  }));
  return (await services.ui.pick(items, { placeHolder }))?.node;
}
