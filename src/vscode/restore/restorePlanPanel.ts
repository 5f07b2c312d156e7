import { randomUUID } from 'node:crypto';
import type * as vscode from 'vscode';
import { applicableEntries } from '../../core/model/sheet';
import type { PlanRequest, ShownPlan, Way } from '../../runtime/messages/planMessages';
import type { ItemSelector } from '../../core/model/model';
import type { Revert } from '../../core/operations/restore/revert';
import { askedValueOf } from '../../core/model/changeGuards';
import { type AnyPlan, isHostedPlan, isUndoPlan } from '../../core/model/plan';
import { planPageTitle } from '../../sheets/planWords';
import { systemById } from '../../systems/registry';
import type { Services } from '../services';
import { unlessDismissed } from '../ui/dismissal';
import { editorLine } from '../ui/messages/editorLine';
import { type AnySession, PlanSession, type Replan } from './planSession';
import { pageTypes } from '../../ids';
import { openPage } from '../ui/webviewPage';
import { forgetPlan, type PlanOrigin, type PlanStorage, savePlan, saveRestore } from './savedPlans';

/** How a plan is shown, and what can be done with it. */
export interface PlanPageOptions<Plan = AnyPlan> extends Pick<
  ShownPlan,
  'server' | 'baseName' | 'dryRun' | 'reverts' | 'way'
> {
  /** The key of the cluster, and what the plan was made from. Without them, a plan is gone after a reload. */
  cluster?: string;
  origin?: PlanOrigin;
  /** Set if the page shows a restore from its record. */
  restore?: Pick<ShownPlan, 'restoreId' | 'outcome'>;
  /** The page to use, after a reload. */
  key?: string | undefined;
  /** The backup's short name. Default: that of its file. */
  backupName?: string;
  /** Whether the user wants a safety backup, even if this plan can't have one. Defaults to the plan's value. */
  safetyBackup?: boolean;
  replan: Replan<Plan>;
  /** Handles *Plan Again*. By default, the same page shows the new plan. */
  planAgain?: () => void;
  cancel?: () => void;
  compareBase?: (path: string) => void;
  /** Asks for a value that the backup can't contain. Returns base64, or undefined if it can't be used. */
  askSecretValue?: (
    asked: { id: string; title: string },
    from: 'file' | 'text',
  ) => Promise<string | undefined>;
  /** Returns the path of a file with patches. */
  askPatchFile?: () => Promise<string>;
  /** Plans another restore of the same backup. */
  planOther?: (only: ItemSelector[]) => void;
  saveTable?: (path: string) => void;
  planRevert?: (revert: Revert) => void;
  takeWayOut?: (way: Way) => void;
  /** Opens the diff or the history of an object. */
  openObject?: ((view: 'diff' | 'history', path: string) => void) | undefined;
  /** Plans the restore into another cluster. Absent if there is none. */
  chooseOtherTarget?: (() => void) | undefined;
}

/** By `pageKey`. */
const pages = new Map<
  string,
  Omit<PlanPageOptions, 'replan'> & {
    panel: vscode.WebviewPanel;
    session: AnySession;
    storage: PlanStorage;
  }
>();
/** By `clusterKey`: the key of the page that has the cluster's newest restore plan, or its result. */
const newestPages = new Map<string, string>();
let series = 0;

const keys = new WeakMap<object, string>();

export function pageKey(session: AnySession): string {
  return keys.get(session) ?? '';
}

function clusterKey({ server, plan }: ShownPlan): string {
  return applicableEntries([server, plan.cluster]).join(':');
}

/** A restore plan replaces the cluster's previous plan, unless that has started. Each undo has a page of its own. */
function newPageKey(shown: ShownPlan): string {
  const key = newestPages.get(clusterKey(shown)) ?? '';
  const previous = pages.get(key)?.session.shown;
  const isReplaced = previous !== undefined && previous.outcome === undefined;
  return isReplaced && !isUndoPlan(shown.plan) ? key : randomUUID();
}

/** Shows what a restore or an undo would do. The panel stays open, so that the plan can be read during the restore. */
export function showRestorePlan<Plan extends AnyPlan>(
  { context }: Pick<Services, 'context'>,
  plan: Plan,
  options: PlanPageOptions<Plan>,
): PlanSession<Plan> {
  const { dryRun, replan, reverts, safetyBackup = plan.safetyBackup } = options;
  const { title: system = plan.system, capabilities } = systemById(plan.system) ?? {};
  const covers = isHostedPlan(plan) ? capabilities?.hosted?.covers : undefined;
  const kinds = isUndoPlan(plan) ? undefined : capabilities?.contents?.compare?.kinds;
  const session: PlanSession<Plan> = new PlanSession(
    {
      plan,
      backupName: options.backupName ?? plan.source,
      objects: options.openObject && { kinds },
      baseName: options.baseName,
      server: options.server,
      reverts,
      way: options.way,
      system,
      covers,
      answers: capabilities?.answers,
      usualAnswers: capabilities?.usualAnswers,
      // A way out repeats a restore, so it has patches only if that had some.
      canPatch:
        capabilities?.patches === true &&
        options.askPatchFile !== undefined &&
        (options.way === undefined || (!isHostedPlan(plan) && plan.choices?.patch !== undefined)),
      dryRun,
      hasOtherTargets: options.chooseOtherTarget !== undefined,
      safetyBackup,
      series: ++series,
      ...options.restore,
    },
    { replan, onChange: () => postPlan(key) },
  );
  const key = options.key ?? newPageKey(session.shown);
  keys.set(session, key);
  if (!isUndoPlan(plan) && options.restore === undefined)
    newestPages.set(clusterKey(session.shown), key);
  const title = planPageTitle(session.shown);
  pages.get(key)?.session.end();
  const panel = pages.get(key)?.panel ?? openPanel(context, key, title, options.cluster);
  pages.set(key, { ...options, panel, session, storage: context });
  postPlan(key);
  panel.reveal();
  return session;
}

function openPanel(
  context: vscode.ExtensionContext,
  key: string,
  title: string,
  cluster = '',
): vscode.WebviewPanel {
  const address = { page: 'plan', cluster, subject: key } as const;
  const panel = openPage(context.extensionUri, 'plan', pageTypes.plan, title, address);
  panel.webview.onDidReceiveMessage((request: PlanRequest) => handlePlanRequest(key, request));
  panel.onDidDispose(() => {
    pages.get(key)?.session.end();
    pages.delete(key);
    void forgetPlan(context, key);
  });
  return panel;
}

/** Closes a plan, unless its restore has started or another plan has replaced it. */
export function closeUnusedPlan(session: AnySession): void {
  const { outcome } = session.shown;
  const page = pages.get(pageKey(session));
  if (page?.session === session && outcome === undefined) page.panel.dispose();
}

/** Returns false if the page was closed, or shows another plan. */
export function revealPlan(session: AnySession): boolean {
  const page = pages.get(pageKey(session));
  if (page?.session !== session) return false;
  page.panel.reveal();
  return true;
}

/** Returns false if no page shows that restore. */
export function revealRestore(id: string): boolean {
  const page = [...pages.values()].find(({ session }) => session.shown.restoreId === id);
  page?.panel.reveal();
  return page !== undefined;
}

/** @param key that of a page, or a `clusterKey` for the cluster's newest page */
function findPage(key: string) {
  return pages.get(newestPages.get(key) ?? key);
}

export function shownPlanOf(key: string): ShownPlan | undefined {
  return findPage(key)?.session.shown;
}

/** A hidden page loses messages, and sends `ready` when it becomes visible again. */
function postPlan(key: string): void {
  const page = pages.get(key);
  if (page === undefined) return;
  const { shown } = page.session;
  page.panel.title = planPageTitle(shown);
  const { restoreId, way } = shown;
  const { storage, origin } = page;
  if (restoreId !== undefined) void saveRestore(storage, key, { restoreId, way });
  else if (origin !== undefined) void savePlan(storage, key, { origin, shown });
  const items = shown.plan.items.map(editorLine);
  // The listings can have megabytes, and the keys of temporary files.
  const plan = { ...shown.plan, items, listings: undefined };
  void page.panel.webview.postMessage({ shown: { ...shown, plan } });
}

export function handlePlanRequest(key: string, request: PlanRequest): void {
  const page = findPage(key);
  if (page === undefined) return;
  const { session } = page;
  const { type } = request;
  if (type === 'close') page.panel.dispose();
  else if (type === 'choose') session.choose(request.choices, request.edit, request.safetyBackup);
  else if (type === 'forget') session.setSecretValue(request.id, undefined);
  else if (type === 'cancel') page.cancel?.();
  else if (type === 'diffBase') page.compareBase?.(request.path);
  else if (type === 'replan' && page.planAgain) page.planAgain();
  else if (type === 'replan') session.replan();
  else if (type === 'afterwards') page.planOther?.(request.only);
  else if (type === 'saveTable') page.saveTable?.(request.path);
  else if (type === 'wayOut') page.takeWayOut?.(request.way);
  else if (type === 'otherTarget') page.chooseOtherTarget?.();
  else if (type === 'diff' || type === 'history') page.openObject?.(type, request.path);
  else if (type === 'patch') {
    if (page.askPatchFile === undefined) return;
    void unlessDismissed(page.askPatchFile()).then((file) => {
      if (file === undefined) return;
      const { choices, edit, way } = session.shown;
      session.choose({ ...choices, patch: { ...(way && choices.patch), file } }, edit);
    });
  } else if (type === 'revert') {
    const revert = session.shown.outcome?.revert;
    if (typeof revert === 'object') page.planRevert?.(revert);
  } else if (type === 'give') {
    const { id, from } = request;
    const { changes, items } = session.shown.plan;
    const change = changes?.find((planned) => planned.id === id);
    const asks = change ? askedValueOf(change) : items.find((line) => line.asks?.id === id)?.asks;
    if (asks === undefined || page.askSecretValue === undefined) return;
    const asking = page.askSecretValue({ id, title: asks.title }, from);
    void unlessDismissed(asking).then((secretValue) => {
      if (secretValue !== undefined) session.setSecretValue(id, secretValue);
    });
  } else if (type === 'ready' || !session.confirm(request.edit)) postPlan(pageKey(session));
}
