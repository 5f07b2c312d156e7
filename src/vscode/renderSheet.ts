import * as vscode from 'vscode';
import { TONE_ICONS, knownFacts, listed, noticeText } from '../core/sheet';
import type { Fact, List, Notice, Sheet, Tone } from '../core/sheet';
import { bytesText, counted } from '../text/figures';
import { formatted, iconMarkdown, markdownTable, timeText } from './text';
import { tooltip } from './tooltip';
import { rowFacts } from '../sheets/row';
import type { RowSheet } from '../sheets/row';

const COLORS: Readonly<Partial<Record<Tone, string>>> = {
  good: 'testing.iconPassed',
  warning: 'problemsWarningIcon.foreground',
  bad: 'testing.iconFailed',
};

/** Renders a sheet as a tree item with a tooltip. */
export function sheetItem(
  sheet: RowSheet,
  now: Date,
  more: Partial<vscode.TreeItem> = {},
): vscode.TreeItem {
  const { verdict, tone, icon, spoken, spokenHint } = sheet;
  const item = new vscode.TreeItem(sheet.title);
  const facts = rowFacts(sheet, now);
  item.description = facts.join(' · ');
  item.tooltip = sheetTooltip(sheet);
  const name = spoken === undefined ? [sheet.title, sheet.subtitle, verdict?.title] : [spoken];
  const label = [...new Set(listed([...name, ...facts, spokenHint]))].join(', ');
  item.accessibilityInformation = { label };
  const look = (tone ?? icon) ? { tone: tone ?? 'info', icon } : verdict;
  if (look !== undefined) item.iconPath = noticeIcon(look);
  return Object.assign(item, more);
}

export function noticeIcon({
  tone,
  icon = TONE_ICONS[tone],
}: Pick<Notice, 'tone' | 'icon'>): vscode.ThemeIcon {
  const color = COLORS[tone];
  return new vscode.ThemeIcon(icon, color === undefined ? undefined : new vscode.ThemeColor(color));
}

export function sheetTooltip(sheet: Sheet): vscode.MarkdownString {
  const paragraph = (notice: Notice) =>
    formatted`${iconMarkdown(notice.icon ?? TONE_ICONS[notice.tone])} ${noticeText(notice)}`;
  const facts = factTexts(sheet.facts);
  return tooltip(
    listed([
      formatted`**${sheet.title}** ${sheet.subtitle ?? ''}`,
      sheet.verdict && paragraph(sheet.verdict),
      facts.length > 0 && markdownTable(facts),
      ...listed(sheet.notices).map(paragraph),
    ]),
  );
}

/** Renders facts and notices as plain text for a dialog. */
export function dialogText({ facts, notices }: Pick<Sheet, 'facts' | 'notices'>): string {
  const lines = factTexts(facts).map((fact) => fact.join(': '));
  return [lines.join('\n'), ...listed(notices).map(noticeText)].filter(Boolean).join('\n\n');
}

function factTexts(facts: List<Fact>): [name: string, text: string][] {
  return knownFacts(facts).map(([name, value, { as, detail }]) => {
    let text = String(value);
    if (as === 'time') text = `${timeText(text)} (${text})`;
    if (as === 'bytes') text = `${bytesText(Number(value))} (${counted(Number(value), 'byte')})`;
    return [name, detail ? `${text}; ${detail}` : text];
  });
}
