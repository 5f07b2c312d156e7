import type * as vscode from 'vscode';
import type { PlanRequest, ShownPlan, Way } from '../../runtime/messages/planMessages';
import type { ItemSelector } from '../../core/model';
import type { Revert } from '../../core/operations/restore/revert';
import { isHostedPlan } from '../../core/plan';
import type { AnyPlan } from '../../core/plan';
import { systemById } from '../../systems/registry';
import type { Services } from '../services';
import { PlanSession } from './planSession';
import type { Replan } from './planSession';
import { openPage } from './webviewPage';

/** How a plan is shown, and what can be done with it. */
export interface PlanPageOptions extends Pick<ShownPlan, 'dryRun' | 'reverts' | 'way'> {
  /** The backup's short name. Default: that of its file. */
  backupName?: string;
  /** Whether the user wants a safety backup, even if this plan can't have one. Defaults to the plan's value. */
  safetyBackup?: boolean;
  replan: Replan;
  /** Asks for a value that the backup can't contain. Returns base64, or undefined if the user cancels. */
  askSecretValue?: (
    asked: { id: string; title: string },
    from: 'file' | 'text',
  ) => Promise<string | undefined>;
  /** Plans another restore of the same backup. */
  planOther?: (only: ItemSelector[]) => void;
  planRevert?: (revert: Revert) => void;
  takeWayOut?: (way: Way) => void;
  /** Opens the diff or the history of an object. */
  openObject?: ((view: 'diff' | 'history', path: string) => void) | undefined;
  /** Plans the restore into another cluster. Absent if there is none. */
  chooseOtherTarget?: (() => void) | undefined;
}

/** One panel for each cluster: a new plan replaces the previous one. */
const pages = new Map<
  string,
  PlanPageOptions & { panel: vscode.WebviewPanel; session: PlanSession }
>();
let series = 0;

/** Shows what a restore would do. The panel stays open, so that the plan can be read during the restore. */
export function showRestorePlan(
  { context }: Pick<Services, 'context'>,
  plan: AnyPlan,
  options: PlanPageOptions,
): PlanSession {
  const { cluster } = plan;
  const { dryRun, replan, reverts, safetyBackup = plan.safetyBackup } = options;
  const { title: system = plan.system, capabilities } = systemById(plan.system) ?? {};
  const covers = isHostedPlan(plan) ? capabilities?.hosted?.covers : undefined;
  const session = new PlanSession(
    {
      plan,
      backupName: options.backupName ?? plan.source,
      objects: options.openObject && { kinds: capabilities?.contents?.compare?.kinds },
      reverts,
      way: options.way,
      system,
      covers,
      answers: capabilities?.answers,
      dryRun,
      hasOtherTargets: options.chooseOtherTarget !== undefined,
      safetyBackup,
      series: ++series,
    },
    { replan, onChange: () => postPlan(cluster) },
  );
  pages.get(cluster)?.session.end();
  const panel = pages.get(cluster)?.panel ?? openPanel(context.extensionUri, cluster);
  pages.set(cluster, { ...options, panel, session });
  postPlan(cluster);
  panel.reveal();
  return session;
}

function openPanel(extension: vscode.Uri, cluster: string): vscode.WebviewPanel {
  const panel = openPage(
    extension,
    'plan',
    'clusterBackup.restorePlan',
    `Restore plan: ${cluster}`,
  );
  panel.webview.onDidReceiveMessage((request: PlanRequest) => handlePlanRequest(cluster, request));
  panel.onDidDispose(() => {
    pages.get(cluster)?.session.end();
    pages.delete(cluster);
  });
  return panel;
}

/** Closes a plan, unless its restore has started or another plan has replaced it. */
export function closeUnusedPlan(session: PlanSession): void {
  const { plan, outcome } = session.shown;
  const page = pages.get(plan.cluster);
  if (page?.session === session && outcome === undefined) page.panel.dispose();
}

/** Returns false if the page was closed, or shows another plan. */
export function revealPlan(session: PlanSession): boolean {
  const page = pages.get(session.shown.plan.cluster);
  if (page?.session !== session) return false;
  page.panel.reveal();
  return true;
}

export function shownPlanOf(cluster: string): ShownPlan | undefined {
  return pages.get(cluster)?.session.shown;
}

/** A hidden page loses messages, and sends `ready` when it becomes visible again. */
function postPlan(cluster: string): void {
  void pages.get(cluster)?.panel.webview.postMessage({ shown: shownPlanOf(cluster) });
}

export function handlePlanRequest(cluster: string, request: PlanRequest): void {
  const page = pages.get(cluster);
  if (page === undefined) return;
  const { session } = page;
  const { type } = request;
  if (type === 'close') page.panel.dispose();
  else if (type === 'choose') session.choose(request.choices, request.edit, request.safetyBackup);
  else if (type === 'forget') session.setSecretValue(request.id, undefined);
  else if (type === 'replan') session.replan();
  else if (type === 'afterwards') page.planOther?.(request.only);
  else if (type === 'wayOut') page.takeWayOut?.(request.way);
  else if (type === 'otherTarget') page.chooseOtherTarget?.();
  else if (type === 'diff' || type === 'history') page.openObject?.(type, request.path);
  else if (type === 'revert') {
    const revert = session.shown.outcome?.revert;
    if (typeof revert === 'object') page.planRevert?.(revert);
  } else if (type === 'give') {
    const { id, from } = request;
    const { changes, items } = session.shown.plan;
    const requester =
      changes?.find((one) => one.id === id) ?? items.find(({ asks }) => asks?.id === id);
    if (requester?.asks === undefined) return;
    void page.askSecretValue?.({ id, title: requester.asks.title }, from).then((secretValue) => {
      if (secretValue !== undefined) session.setSecretValue(id, secretValue);
    });
  } else if (type === 'ready' || !session.confirm(request.edit)) postPlan(cluster);
}
