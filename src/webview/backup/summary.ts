import type {
  FileAction,
  FileNotice,
  FileRequest,
  ShownBackup,
} from '../../app/messages/fileMessages';
import { placeText } from '../../core/copyAddress';
import { copyState } from '../../core/copyText';
import type { Summary, SummaryFact, SummaryNotice, Tone } from '../../core/ports';
import { ageText, bytesText, counted, countText } from '../../text/figures';
import { button, h, icon, section } from '../shared/dom';
import type { Child } from '../shared/dom';
import { agePart, fact, sizeCell, timeCell } from '../shared/facts';
import { timeTexts } from '../shared/format';

/** Lines of a group that are shown before the others are folded away. */
const FIRST_LINES = 6;

/** Stands beside the words of each tone. */
export const TONE_ICONS: Readonly<Record<Tone, string>> = {
  good: 'pass-filled',
  warning: 'warning',
  bad: 'error',
  other: 'info',
};

/** Name, and what can be done with the file. */
export function head(
  name: string,
  { summary, size }: ShownBackup,
  send: (request: FileRequest) => void,
  lookInside: () => void,
): { element: HTMLElement; setNotice: (notice: FileNotice) => void } {
  const { unfit, opens, json, title, taken } = summary;
  const action = (type: FileAction, label: string, name: string, more = {}) =>
    button(label, () => send({ type }), { icon: name, ...more });
  const buttons: Partial<Record<FileAction, HTMLButtonElement>> = {
    restore: action('restore', 'Restore…', 'history', {
      primary: unfit === undefined,
      title: unfit,
    }),
    verify: action('verify', 'Verify Again', 'verified'),
    ...(json !== undefined && {
      copyJson: action('copyJson', 'Copy as JSON', 'json', { title: json }),
    }),
  };
  const element = h(
    'header',
    { class: 'head' },
    h(
      'div',
      { class: 'title' },
      h('h1', {}, name),
      h('p', { class: 'muted' }, `${title} · ${bytesText(size)}`, ...agePart(taken)),
    ),
    h(
      'div',
      { class: 'actions', role: 'group', 'aria-label': 'Actions' },
      buttons.restore,
      opens && button('Browse Contents', lookInside, { icon: 'search' }),
      buttons.verify,
      buttons.copyJson,
    ),
  );
  return {
    element,
    setNotice({ busy, file }) {
      for (const [type, one] of Object.entries(buttons)) {
        one.disabled = file === 'deleted' || (type === 'restore' && unfit !== undefined);
        // Not disabled: that would take the focus away. The editor ignores a second press.
        one.setAttribute('aria-disabled', String(busy !== undefined));
        one.classList.toggle('busy', busy === type);
      }
    },
  };
}

/** What the check found, what to do, and what can still be read. */
export function verdictBanner({ summary, verification, error }: ShownBackup): HTMLElement {
  const { tone, title, text, next, readable } = summary.verdict;
  return banner(
    tone,
    title,
    h('p', {}, text),
    next !== undefined && h('p', {}, next),
    readable !== undefined && h('p', {}, h('strong', {}, 'What can still be read: '), readable),
    error === undefined
      ? h(
          'p',
          { class: 'muted' },
          'Checked ',
          h('span', { 'data-age': verification.at }, ageText(verification.at)),
          ` by version ${verification.by}.`,
        )
      : h('p', { class: 'muted' }, h('code', {}, error.code)),
  );
}

export function noticeBanner({ tone, title, groups }: SummaryNotice): HTMLElement {
  return banner(
    tone,
    title,
    ...groups.flatMap((group) => [
      group.title !== undefined && h('h3', {}, group.title),
      ...folded(group.lines, FIRST_LINES),
    ]),
  );
}

function banner(tone: Tone, title: string, ...children: Child[]): HTMLElement {
  return h(
    'section',
    { class: `banner ${tone}`, 'aria-label': title },
    icon(TONE_ICONS[tone], 'banner-icon'),
    h('div', {}, h('h2', {}, title), ...children),
  );
}

/** The first lines as a list, the others to be unfolded. */
export function folded(lines: readonly string[], first: number): HTMLElement[] {
  const list = (some: readonly string[]): HTMLElement =>
    h('ul', { class: 'lines' }, ...some.map((line) => h('li', {}, line)));
  // One more line takes no more room than the words that hide it.
  if (lines.length <= first + 1) return [list(lines)];
  const rest = lines.slice(first);
  return [
    list(lines.slice(0, first)),
    h('details', {}, h('summary', {}, `${countText(rest.length)} more`), list(rest)),
  ];
}

/** What is in it, in a few large figures; nothing where there are none. */
export function figuresList(figures: Summary['figures']): HTMLElement | undefined {
  if (figures.length === 0) return undefined;
  return h(
    'ul',
    { class: 'figures', 'aria-label': 'Contents' },
    ...figures.map(([count, what]) => h('li', {}, h('strong', {}, countText(count)), ` ${what}`)),
  );
}

/** What the backup says of itself, and how it is stored. */
export function factsSection({ summary, size, encryption, copies }: ShownBackup): HTMLElement {
  const { taken, facts, exposes } = summary;
  return section(
    'identity',
    'Details',
    {},
    h(
      'dl',
      { class: 'facts' },
      ...fact('Created', taken !== undefined && timeCell(taken)),
      ...facts.flatMap((one) => fact(one.name, valueOf(one), one.second)),
      ...fact('File size', sizeCell(size)),
      ...fact('Encryption', encryptionCell(encryption, exposes)),
      ...(copies ?? []).flatMap((copy) =>
        fact(
          'Copy',
          placeText(copy.at),
          copyState(copy, (time) => timeTexts(time).local),
        ),
      ),
    ),
  );
}

function valueOf({ value, as }: SummaryFact): Child {
  if (as === 'code') return h('code', {}, String(value));
  if (as === 'time') return timeCell(String(value));
  if (typeof value === 'string') return value;
  return as === 'bytes' ? sizeCell(value) : countText(value);
}

/** How a file is stored, and what that means. */
function encryptionCell(
  { kind, keyIds }: ShownBackup['encryption'],
  exposes: string | undefined,
): HTMLElement {
  const keys = keyIds.length === 0 ? 'OpenPGP keys' : counted(keyIds.length, 'OpenPGP key');
  const texts = {
    none: 'Not encrypted',
    passphrase: 'With a passphrase (OpenPGP)',
    openpgp: `With ${keys}`,
  };
  return h(
    'span',
    {},
    icon(kind === 'none' ? 'unlock' : 'lock', 'inline'),
    texts[kind],
    kind === 'none' && exposes !== undefined && h('span', { class: 'second' }, exposes),
    keyIds.length > 0 && h('span', { class: 'second' }, h('code', {}, keyIds.join(' '))),
  );
}
