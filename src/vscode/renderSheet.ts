import * as vscode from 'vscode';
import { TONE_ICONS, knownFacts, listed } from '../core/sheet';
import type { Fact, List, Notice, Sheet, Tone } from '../core/sheet';
import { ageText, bytesText, counted } from '../text/figures';
import { formatted, iconMarkdown, markdownTable, timeText } from './text';
import { tooltip } from './tooltip';

const COLORS: Readonly<Partial<Record<Tone, string>>> = {
  good: 'testing.iconPassed',
  warning: 'problemsWarningIcon.foreground',
  bad: 'testing.iconFailed',
};

/** A sheet as a row of a tree, with its tooltip. The verdict's badge comes first, because a narrow view cuts off the end. */
export function sheetItem(
  sheet: Sheet,
  now: Date,
  more: Partial<vscode.TreeItem> = {},
): vscode.TreeItem {
  const { verdict } = sheet;
  const item = new vscode.TreeItem(rowTitle(sheet));
  const facts = rowFacts(sheet, now);
  item.description = facts.join(' · ');
  item.tooltip = sheetTooltip(sheet);
  item.accessibilityInformation = {
    label: [...new Set(listed([sheet.title, sheet.subtitle, verdict?.title, ...facts]))].join(', '),
  };
  if (verdict !== undefined) item.iconPath = noticeIcon(verdict);
  return Object.assign(item, more);
}

export function rowTitle({ title, verdict }: Sheet): string {
  return verdict?.badge === undefined ? title : `${verdict.badge}: ${title}`;
}

/** The facts for a row of a tree or a pick. */
export function rowFacts({ facts }: Pick<Sheet, 'facts'>, now: Date): string[] {
  return knownFacts(facts).flatMap(([, value, { as, row }]) => {
    if (row !== true) return row || [];
    return as === 'time'
      ? ageText(value, now)
      : as === 'bytes'
        ? bytesText(Number(value))
        : String(value);
  });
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

/** Facts and notices as the plain text of a dialog. */
export function dialogText({ facts, notices }: Pick<Sheet, 'facts' | 'notices'>): string {
  const lines = factTexts(facts).map((fact) => fact.join(': '));
  return [lines.join('\n'), ...listed(notices).map(noticeText)].filter(Boolean).join('\n\n');
}

/** A notice as sentences, for a notification, a dialog or a tooltip. */
export function noticeText({ title, text, next, groups }: Notice): string {
  const sentences = [/[.?!:…]$/.test(title) ? title : `${title}.`, text, next];
  const lines = listed(groups).flatMap((group) => [group.title, ...group.lines]);
  return [sentences.filter(Boolean).join(' '), ...listed(lines)].join('\n');
}

function factTexts(facts: List<Fact>): [name: string, text: string][] {
  return knownFacts(facts).map(([name, value, { as, detail }]) => {
    let text = String(value);
    if (as === 'time') text = `${timeText(text)} (${text})`;
    if (as === 'bytes') text = `${bytesText(Number(value))} (${counted(Number(value), 'byte')})`;
    return [name, detail ? `${text}; ${detail}` : text];
  });
}
