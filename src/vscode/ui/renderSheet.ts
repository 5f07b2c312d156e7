import * as vscode from 'vscode';
import {
  applicableEntries,
  type Fact,
  factsWithValues,
  type List,
  type Notice,
  noticeText,
  type Sheet,
  type Tone,
  TONE_ICONS,
} from '../../core/model/sheet';
import { bytesText, counted } from '../../text/figures';
import { markdown, iconMarkdown, markdownTable } from './text';
import { tooltip } from './tooltip';
import { rowFacts, type RowSheet } from '../../sheets/row';
import { fullTimeText, withLocalTimes } from '../../text/localTime';

const COLORS: Readonly<Partial<Record<Tone, string>>> = {
  good: 'testing.iconPassed',
  warning: 'problemsWarningIcon.foreground',
  bad: 'testing.iconFailed',
};

/** Renders a sheet as a tree item with a tooltip. */
export function sheetTreeItem(
  sheet: RowSheet,
  now: Date,
  overrides: Partial<vscode.TreeItem> = {},
): vscode.TreeItem {
  const { verdict, tone, icon, screenReaderTitle, screenReaderHint } = sheet;
  const item = new vscode.TreeItem(sheet.title);
  const facts = rowFacts(sheet, now);
  item.description = facts.join(' · ');
  item.tooltip = sheetTooltip(sheet);
  const name =
    screenReaderTitle === undefined
      ? [sheet.title, sheet.subtitle, verdict?.title]
      : [screenReaderTitle];
  const spoken = sheet.spoken ?? [...name, ...facts, screenReaderHint];
  const label = [...new Set(applicableEntries(spoken))].join(', ');
  item.accessibilityInformation = { label };
  const iconSource = (tone ?? icon) ? { tone: tone ?? 'info', icon } : verdict;
  if (iconSource !== undefined) item.iconPath = noticeIcon(iconSource);
  return Object.assign(item, overrides);
}

function noticeIcon({
  tone,
  icon = TONE_ICONS[tone],
}: Pick<Notice, 'tone' | 'icon'>): vscode.ThemeIcon {
  const color = COLORS[tone];
  return new vscode.ThemeIcon(icon, color === undefined ? undefined : new vscode.ThemeColor(color));
}

function sheetTooltip(sheet: Sheet): vscode.MarkdownString {
  const paragraph = (notice: Notice) =>
    markdown`${iconMarkdown(notice.icon ?? TONE_ICONS[notice.tone])} ${withLocalTimes(noticeText(notice))}`;
  const facts = factTexts(sheet.facts);
  return tooltip(
    applicableEntries([
      markdown`**${sheet.title}** ${sheet.subtitle ?? ''}`,
      sheet.verdict && paragraph(sheet.verdict),
      facts.length > 0 && markdownTable(facts),
      ...applicableEntries(sheet.notices).map(paragraph),
    ]),
  );
}

/** Renders facts and notices as plain text for a dialog. */
export function dialogText({ facts, notices }: Pick<Sheet, 'facts' | 'notices'>): string {
  const lines = factTexts(facts).map((fact) => fact.join(': '));
  return [lines.join('\n'), ...applicableEntries(notices).map(noticeText)]
    .filter(Boolean)
    .join('\n\n');
}

function factTexts(facts: List<Fact>): [name: string, text: string][] {
  return factsWithValues(facts).map(([name, value, { as, detail }]) => {
    let text = as === undefined ? withLocalTimes(String(value)) : String(value);
    if (as === 'time') text = fullTimeText(text);
    if (as === 'bytes') text = `${bytesText(Number(value))} (${counted(Number(value), 'byte')})`;
    return [name, detail ? `${text}; ${detail}` : text];
  });
}
