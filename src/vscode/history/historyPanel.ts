import * as vscode from 'vscode';
import * as z from 'zod';
import {
  HISTORY_REQUESTS,
  type HistoryRequest,
  NOW,
  type ShownHistory,
} from '../../runtime/messages/historyMessages';
import { changeTexts, type ShownVersion } from '../../core/contents/changeTexts';
import { writesFromBackup } from '../../core/operations/activity';
import { parseSelector } from '../../core/model/model';
import { commands, pageTypes } from '../../ids';
import { splitPath } from '../../sheets/versions';
import { timeText } from '../../text/localTime';
import { formOf, objectDocument, openObjectOfBackup } from '../documents/objectDocuments';
import { unlockBackup } from './unlockBackup';
import { restoreBackup } from '../restore/restoreBackup';
import { runCommand } from '../commands/runCommand';
import { registerComparison } from '../documents/comparisonTabs';
import { openReadOnlyText } from '../documents/definitionContent';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { openPage, type PageAddress, setPageAddress } from '../ui/webviewPage';
import { HistoryReader, type HistorySubject } from './historyReader';

const requestSchema = z.object({ type: z.enum(HISTORY_REQUESTS), on: z.string().optional() });

/** Progress arrives in bursts, and each message contains all versions. */
const POST_MS = 80;

let open: HistoryPanel | undefined;

/** Shows a history in the one tab for histories. Resolves when it has been read. */
export async function showHistoryPage(
  services: Services,
  subject: HistorySubject,
): Promise<HistoryPanel> {
  open?.replace(subject);
  const panel = (open ??= new HistoryPanel(services, subject));
  await panel.receive({ type: 'refresh' });
  return panel;
}

const titleOf = ({ path }: HistorySubject) => `History: ${splitPath(path).name}`;

const addressOf = ({ entry, path }: HistorySubject): PageAddress => ({
  page: 'history',
  cluster: entry.key,
  subject: path,
});

const backupsKey = ({ backups }: ClusterEntry) =>
  backups.map(({ id, files }) => `${id} ${files[0].state}`).join();

/** The tab with the history of an object. */
export class HistoryPanel {
  readonly #panel: vscode.WebviewPanel;
  #reader: HistoryReader;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** A backup was made or deleted, or a restore has ended, while the page was hidden. */
  #isOutdated = false;
  #refreshed = Date.now();
  #backupsKey = '';

  constructor(
    private readonly services: Services,
    subject: HistorySubject,
  ) {
    const { context, store } = services;
    this.#reader = this.#readerOf(subject);
    this.#panel = openPage(
      context.extensionUri,
      'history',
      pageTypes.history,
      titleOf(subject),
      addressOf(subject),
    );
    const subscriptions = vscode.Disposable.from(
      this.#panel.webview.onDidReceiveMessage((request) => void this.receive(request)),
      store.onDidChange(() => this.#followBackups()),
      store.onDidChangeActivities(() => this.#followRestores()),
    );
    this.#panel.onDidDispose(() => {
      open = undefined;
      this.#isClosed = true;
      this.#reader.cancel();
      clearTimeout(this.#timer);
      subscriptions.dispose();
    });
  }

  get shown(): ShownHistory {
    return this.#reader.shown;
  }

  replace(subject: HistorySubject): void {
    this.#reader.cancel();
    this.#reader = this.#readerOf(subject);
    this.#panel.title = titleOf(subject);
    setPageAddress(this.#panel, addressOf(subject));
    this.#panel.reveal();
  }

  /** Handles an unvalidated request of the page. Never rejects. */
  async receive(request: unknown): Promise<void> {
    const { data } = requestSchema.safeParse(request);
    if (data === undefined) return;
    const reader = this.#reader;
    const { entry, decryption } = reader.subject;
    const { services } = this;
    const handlers: Record<HistoryRequest['type'], (id: string) => unknown> = {
      ready: () => (this.#isOutdated ? this.#refresh() : this.#postSoon()),
      refresh: () => this.#refresh(),
      cancel: () => reader.cancel(),
      unlock: (id) => this.#unlock(id),
      readCurrent: () => reader.readCurrent(),
      chooseObject: () =>
        vscode.commands.executeCommand(commands.showHistory, { entry, decryption }),
      show: (id) => reader.show(id),
      openDiff: (id) => this.#openDiff(id),
      openValue: (id) =>
        openObjectOfBackup(
          services,
          services.store.entryOfBackup(entry, id),
          reader.pathIn(id),
          decryption,
        ),
      restore: (id) => this.#restore(id),
    };
    await runCommand(services, commands.showHistory, async () => {
      await handlers[data.type](data.on ?? '');
    });
  }

  #readerOf(subject: HistorySubject): HistoryReader {
    const { machines, store } = this.services;
    const resolve = (entry: ClusterEntry, mayAsk: boolean) =>
      store.resolve(entry, mayAsk ? 'storedOrPrompt' : 'stored');
    return new HistoryReader(
      { client: machines.of(subject.entry), resolve, onChange: () => this.#postSoon() },
      subject,
    );
  }

  #postSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      // A hidden page loses messages, and sends `ready` when it becomes visible again.
      if (!this.#isClosed)
        void this.#panel.webview.postMessage({ type: 'history', shown: this.shown });
    }, POST_MS);
  }

  #refresh(): Promise<void> {
    this.#isOutdated = false;
    this.#refreshed = Date.now();
    this.#backupsKey = backupsKey(this.#reader.subject.entry);
    return this.#reader.refresh();
  }

  #refreshWhenVisible(): void {
    if (this.#isClosed) return;
    if (this.#panel.visible) void this.#refresh();
    else this.#isOutdated = true;
  }

  #followBackups(): void {
    const { subject } = this.#reader;
    const entry = this.services.store.entries.find(({ key }) => key === subject.entry.key);
    if (entry === undefined) {
      this.#panel.dispose();
      return;
    }
    this.#reader.subject = { ...subject, entry };
    if (backupsKey(entry) !== this.#backupsKey) this.#refreshWhenVisible();
  }

  /** A restore changes the cluster after its safety backup, and may have none. */
  #followRestores(): void {
    const activities = this.services.store.activitiesOf(this.#reader.subject.entry);
    const hasEnded = activities.some(
      (activity) =>
        writesFromBackup(activity) && Date.parse(activity.finished ?? '') > this.#refreshed,
    );
    if (hasEnded) this.#refreshWhenVisible();
  }

  async #unlock(id: string): Promise<void> {
    const reader = this.#reader;
    const listed = this.services.store.entryOfBackup(reader.subject.entry, id);
    const decryption = await unlockBackup(this.services, listed, reader.subject.decryption);
    reader.subject = { ...reader.subject, decryption };
    await reader.refresh();
  }

  async #restore(id: string): Promise<void> {
    const { entry, decryption } = this.#reader.subject;
    const selector = parseSelector(this.#reader.pathIn(id));
    if (selector === undefined || !this.shown.canRestore) return;
    const choices = { only: [selector], conflict: 'replace' as const };
    await restoreBackup(
      this.services,
      { entry, backup: { id }, decryption },
      { dryRun: false, choices },
    );
  }

  async #openDiff(id: string): Promise<void> {
    const { entry, path } = this.#reader.subject;
    const { version, before, shown, shownBefore } = this.#reader.changeOf(id);
    if (version === undefined && id !== NOW) return;
    const fileOf = (one?: { id: string }) =>
      one && this.services.store.findBackup(entry, one.id)?.backup.files[0].path;
    const earlier = version ? version.after : before;
    const from = earlier ? timeText(earlier.created) : 'no backup';
    const to = version ? timeText(version.created) : 'now';
    const openSide = (
      name: string,
      file: string | undefined,
      side: ShownVersion | undefined,
      text: string,
    ) => {
      if (side === undefined)
        return openReadOnlyText(`${path} (missing, ${name})`, { of: 'nothing' }, '');
      const source = file === undefined ? { name, cluster: entry.key } : { name, file };
      const { title, query } = objectDocument(
        { ...source, server: entry.server },
        path,
        formOf(side),
      );
      return openReadOnlyText(title, query, text);
    };
    const [oldText, newText] = changeTexts(shownBefore, shown);
    await vscode.commands.executeCommand(
      'vscode.diff',
      await openSide(from, fileOf(before), shownBefore, oldText),
      await openSide(to, fileOf(version), shown, newText),
      registerComparison(`${splitPath(path).name}: ${from} ↔ ${to}`, {
        server: entry.server,
        files: [fileOf(earlier), fileOf(version)],
        path,
      }),
    );
  }
}
