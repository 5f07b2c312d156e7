import {
  applicableEntries,
  type Fact,
  factsWithValues,
  type List,
  type Notice,
  type Section,
  type Sheet,
} from '../../core/model/sheet';
import { resultLine } from '../../sheets/row';
import { printable } from '../../text/escape';
import { ageText, bytesText } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import { tableLines } from '../../sheets/renderTable';
import { columnWidth, oneLine, type TextLayout, wrapText } from '../../text/layout';

interface TerminalLayout extends TextLayout {
  now: Date;
}
import { userCommand } from './programCall';

/** Renders a sheet, or a part of one, as text for a terminal. */
export function renderSheet(sheet: Partial<Sheet>, layout: TerminalLayout): string {
  const figures = applicableEntries(sheet.figures).map((figure) => figure.join(' '));
  const titles = applicableEntries([sheet.title, sheet.subtitle]).flatMap((text) =>
    wrapText(text, layout),
  );
  const facts = factLines(
    [...applicableEntries(sheet.facts), ['Contents', figures.join(', ')]],
    layout,
  );
  const details = [
    ...applicableEntries(sheet.tables).map((table) => tableLines(table, layout)),
    ...applicableEntries(sheet.sections).map((section) => sectionLines(section, layout)),
  ];
  const notices = applicableEntries(sheet.notices).flatMap((notice) => noticeLines(notice, layout));
  const verdict = [
    ...(sheet.verdict ? noticeLines(sheet.verdict, layout) : []),
    ...optionLines(sheet),
  ];
  const blocks = sheet.startsWithVerdict
    ? [[...titles, ...facts], verdict, notices, ...details]
    : [titles, facts, ...details, notices, verdict];
  return blocks.flatMap((lines) => (lines.length ? `${lines.join('\n')}\n` : [])).join('\n');
}

/**
 * Renders the result of a command, without warnings. It is never wrapped, because scripts search in it.
 *
 * @returns `lines` for stdout: one line, and the names and paths to copy; `remarks` for stderr
 */
export function renderResult(sheet: Sheet): { lines: string[]; remarks: string[] } {
  const codes = factsWithValues(sheet.facts).filter(([, , { as, row }]) => as === 'code' && !row);
  const notes = applicableEntries(sheet.notices).flatMap(({ tone, badge, title }) =>
    tone === 'info' ? applicableEntries([badge, title]).join(': ') : [],
  );
  const line = applicableEntries([sheet.verdict?.badge, resultLine(sheet)]).join('  ');
  return {
    lines: [line, ...codes.map(([, value]) => String(value))],
    remarks: [...notes, ...optionLines(sheet).map((option) => option.trimStart())],
  };
}

function factLines(facts: List<Fact>, layout: TerminalLayout, indent = ''): string[] {
  const known = factsWithValues(facts);
  const width = columnWidth(known.map(([name]) => oneLine(name)));
  return known.flatMap(([name, value, { as, detail }]) => {
    let text = String(value);
    if (as === 'time') text = `${utcTimeText(text)} (${ageText(text, layout.now)})`;
    if (as === 'bytes')
      text = `${bytesText(Number(value))} (${value} ${value === 1 ? 'byte' : 'bytes'})`;
    text = oneLine(detail ? `${text}; ${detail}` : text);
    const head = `${indent}${oneLine(name).padEnd(width)}  `;
    if (as !== 'code') return wrapText(text, layout, head);
    return (head + text).length > layout.width
      ? [head.trimEnd(), `${indent}  ${text}`]
      : head + text;
  });
}

function sectionLines(section: Section, layout: TerminalLayout): string[] {
  const lines = [
    ...(section.text ? wrapText(section.text, layout) : []),
    ...factLines(section.facts, layout),
    ...applicableEntries(section.notices).flatMap((notice) => noticeLines(notice, layout)),
    ...optionLines(section),
  ];
  return lines.length === 0 ? [] : [...wrapText(`${section.title}:`, layout), ...lines];
}

function noticeLines(notice: Notice, layout: TerminalLayout): string[] {
  const { tone, badge, title, text, next, code } = notice;
  const word = tone === 'bad' || tone === 'warning' ? badge?.toUpperCase() : badge?.toLowerCase();
  return [
    ...wrapText(`${word ? `${word}: ` : ''}${title}${code ? ` [${code}]` : ''}`, layout, '', 2),
    ...(text ? wrapText(text, layout, '  ') : []),
    ...applicableEntries(notice.groups).flatMap((group) => [
      ...(group.title ? wrapText(`${group.title}:`, layout, '  ') : []),
      ...group.lines.flatMap((line) => wrapText(line, layout, '  - ')),
    ]),
    ...factLines(notice.facts, layout, '  '),
    ...(next ? wrapText(next, layout, '  Next: ') : []),
    ...applicableEntries(notice.commands).map((command) => `    ${printable(command)}`),
    ...optionLines(notice),
  ];
}

/** Renders questions and actions as the options or commands to type. */
function optionLines({ questions, actions }: Pick<Notice, 'questions' | 'actions'>): string[] {
  const questionLines = applicableEntries(questions).flatMap(({ title, options = [], flag }) => {
    const values = options.flatMap(({ value }) => value || []);
    // The flag already has a single value, which would be read as the current setting.
    return flag ? `${title}${values.length > 1 ? ` (${values.join(', ')})` : ''}: ${flag}` : [];
  });
  const actionLines = applicableEntries(actions).flatMap(({ title, command, args }) => {
    const typed = args ? userCommand(args) : command;
    return typed ? `${buttonAsLabel(title)}: ${typed}` : [];
  });
  return [...questionLines, ...actionLines].map((line) => `  ${printable(line)}`);
}

/** A button has title case, and a terminal has sentence case. Words such as "ID" keep their capitals. */
function buttonAsLabel(title: string): string {
  return title.replace(/…$/, '').replace(/ [A-Z](?=[a-z])/g, (initial) => initial.toLowerCase());
}
