import type { Verdict } from '../../core/verdict/verdict';
import { protectionSheet } from '../../sheets/protection';
import { acknowledgePlaces } from '../clusters/acknowledgePlaces';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { ClusterPanels } from '../pages/clusterPanels';
import { StatefulPage, type PageStatus } from '../pages/statefulPage';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { editorAdvice } from '../ui/messages/errorMessage';
import type { SheetRequest } from '../ui/webviewPage';
import { errorNotice, type Sheet } from '../../core/sheet';
import { adviceOf, adviceText, type NextStep } from '../../core/advice';

const panels = new ClusterPanels((...parts) => new ProtectionPanel(...parts));

/** *Show What Is Protected*: the cluster's page. */
export async function showProtection(services: Services, argument?: ClusterArgument) {
  const entry = await chooseCluster(services, argument, 'Select a cluster');
  if (entry !== undefined) await panels.show(services, entry);
}

type State = PageStatus & { verdict?: Verdict | undefined };

class ProtectionPanel {
  readonly #page: StatefulPage<State>;

  constructor(
    private readonly services: Services,
    private entry: ClusterEntry,
    onClose: () => void,
  ) {
    const { name } = entry.config;
    const changes = services.policyStatus.onDidChange((changed) => {
      if (changed === undefined || changed.key === entry.key) this.#update();
    });
    this.#page = new StatefulPage<State>(services, {
      screen: 'sheet',
      title: `Protection: ${name}`,
      logPrefix: `Protection of ${name}`,
      shown: {},
      sheet: (state) => pageSheet(name, state),
      transientKeys: [],
      receive: (request) => void this.#receive(request as SheetRequest),
      onClose: () => {
        changes.dispose();
        onClose();
      },
    });
  }

  show(): Promise<void> {
    this.#page.reveal();
    this.#update();
    return Promise.resolve();
  }

  #update(): void {
    const { store, policyStatus } = this.services;
    this.entry = store.entries.find(({ key }) => key === this.entry.key) ?? this.entry;
    this.#page.update({ verdict: policyStatus.of(this.entry).verdict });
  }

  async #receive({ type, on = '' }: SheetRequest): Promise<void> {
    if (type === 'ready') this.#page.post();
    else if (type === 'acknowledge' && !this.#page.shown.busy)
      await this.#page.whileBusy(true, () => acknowledgePlaces(this.services, this.entry, [on]));
  }
}

function pageSheet(cluster: string, { verdict, problem }: State): Sheet {
  if (verdict === undefined)
    return { title: cluster, verdict: { tone: 'info', title: 'Listing the backups…' } };
  const reasons = verdict.reasons.map((reason) => ({ ...reason, next: stepOnPage(reason) }));
  const sheet = protectionSheet(cluster, { ...verdict, reasons }, new Date());
  return { ...sheet, notices: [problem && errorNotice(problem), ...(sheet.notices ?? [])] };
}

/** Elsewhere, the editor refers to this page for acknowledging. */
function stepOnPage(step: NextStep): string {
  const advice = adviceOf(step).map((part) =>
    part.action === 'acknowledge' ? { text: '"Acknowledge" in its row below' } : part,
  );
  return editorAdvice({ next: adviceText(advice), advice });
}
