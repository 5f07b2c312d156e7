import type { ClusterConfig } from '../../core/config/parse';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { applicableEntries, type List } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { type Choice, GoBack } from '../dialog';
import type { SetupCaller } from './caller';
import { assertOwnSecrets } from './saveProposal';
import { withExistingKept } from './existingBackups';
import { type Proposal, readProposed } from './proposal';

/** One setting of a set-up. */
export interface SummaryRow<P extends Proposal> {
  label: string;
  icon: string;
  value: string;
  /** What the user should know before accepting. */
  details?: List<string>;
  isLacking?: boolean;
  /** Asks for another value, and returns the proposal with it. */
  change(): Promise<P>;
}

/** A way to accept the summary. */
export interface Acceptance {
  label: string;
  backsUp: boolean;
}

interface Summary<P extends Proposal> {
  heading(proposal: P): { title: string; note?: string };
  /** Enter selects the first one. The others follow the settings. */
  acceptances(proposal: P): readonly [Acceptance, ...Acceptance[]];
  rows(proposal: P, config: ClusterConfig): List<SummaryRow<P>>;
  /** Asks for what an accepted proposal still needs. If it is not complete then, the summary is shown again. */
  complete(proposal: P): Promise<{ proposal: P; isComplete: boolean }>;
}

type SummaryChoice<P extends Proposal> = Choice & ({ backsUp: boolean } | { row: SummaryRow<P> });

/** The questions of a row have a Back button, which leads to the summary. */
export const ROW_STEP = { canGoBack: true };

const PROMPT = 'Press Enter to accept, or select a setting to change it';

/** Shows a proposal until the user accepts it. Each row changes its setting, and returns to the summary. */
export async function reviewProposal<P extends Proposal>(
  caller: SetupCaller,
  summary: Summary<P>,
  first: P,
): Promise<{ proposal: P; backsUp: boolean }> {
  let proposal = first;
  for (;;) {
    proposal = await withExistingKept(caller, proposal);
    const chosen = await showSummary(caller, summary, proposal);
    if ('row' in chosen) {
      const changed = await untilLeft(caller, async () => {
        const next = await chosen.row.change();
        await readProposed(caller, next);
        return next;
      });
      proposal = changed ?? proposal;
      continue;
    }
    const accepted = proposal;
    const result = await untilLeft(caller, async () => {
      await assertOwnSecrets(caller, accepted);
      return summary.complete(accepted);
    });
    proposal = result?.proposal ?? proposal;
    if (result?.isComplete) return { proposal, backsUp: chosen.backsUp };
  }
}

async function showSummary<P extends Proposal>(
  caller: SetupCaller,
  summary: Summary<P>,
  proposal: P,
): Promise<SummaryChoice<P>> {
  const config = await readProposed(caller, proposal);
  const rows = applicableEntries(summary.rows(proposal, config)).map((row) => ({
    icon: row.isLacking ? 'warning' : row.icon,
    label: row.label,
    description: row.value,
    ...defined({ detail: applicableEntries(row.details).join(' ') || undefined }),
    row,
  }));
  const [main, ...others] = summary.acceptances(proposal);
  const { title, note } = summary.heading(proposal);
  return caller.dialog.pick<SummaryChoice<P>>({
    id: 'summary',
    title,
    prompt: PROMPT,
    inline: `\n${note === undefined ? title : `${title} (${note})`}\n${PROMPT}`,
    isTable: true,
    step: { canGoBack: false, ...defined({ note }) },
    choices: [
      { ...main, icon: 'play' },
      ...rows,
      ...others.map((other) => ({ ...other, icon: 'check' })),
    ],
  });
}

/** Back, Escape in the editor, and a failure all lead back to the summary, so that no other answer is lost. */
function untilLeft<T>({ dialog }: SetupCaller, part: () => Promise<T>): Promise<T | undefined> {
  return dialog.skippable(async () => {
    try {
      return await part();
    } catch (error) {
      if (error instanceof GoBack) return undefined;
      if (isCancellation(error)) throw error;
      const failure = toErrorInfo(error);
      dialog.note(`${failure.message} ${dialog.nextStep(failure)}`, 'warning');
      return undefined;
    }
  });
}
