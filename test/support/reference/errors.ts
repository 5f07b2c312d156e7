import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type ErrorTable, exitCode } from '../../../src/core/errors';
import { repositoryRoot } from '../../programs/folders';
import { BLOCKERS } from './blockers';
import { contents, prose } from './markdown';

interface ErrorCode {
  code: string;
  exit: number;
  happened: string;
  next: string;
}

interface Area {
  name: string;
  intro: string;
  codes: ErrorCode[];
}

const COMMENT = String.raw`(?:\/\*\*((?:(?!\*\/)[^])*)\*\/\n)?`;
const TABLE = new RegExp(
  String.raw`${COMMENT}export const (\w+) = errorTable\('(\w+)', \{\n([^]*?)\n\}\);`,
  'g',
);
const KIND = new RegExp(String.raw`^ {2}${COMMENT}(?: {2})?(\w+): \{`, 'gm');

/** Every error code there is, from the tables in `src` and the comments in them. */
export async function errorsPage(): Promise<string> {
  const areas = (await readAreas()).sort((a, b) => a.name.localeCompare(b.name));
  const sections = areas.map(({ name, intro, codes }) => {
    const lines = codes.map(
      ({ code, exit, happened, next }) =>
        `- \`${code}\` (${exit}): ${prose(happened)} **Next:** ${prose(next)}`,
    );
    return `## ${name}\n\n${prose(intro)}\n\n${lines.sort().join('\n')}\n`;
  });
  return `# Error codes

What each code means and what to do. The number is the exit code of the command line. To start from a symptom, see
[what to do when something fails](../errors.md). The blockers of restore plans for [a swarm](#blockers-of-a-swarm) and for
[containers](#blockers-of-containers) are at the end.

${contents(areas.map(({ name }) => name))}

${sections.join('\n')}
${BLOCKERS}`;
}

async function readAreas(): Promise<Area[]> {
  const areas = new Map<string, Area>();
  for (const file of sources()) {
    const text = readFileSync(join(repositoryRoot, file), 'utf8');
    const declared = text.match(/ = errorTable\('/g)?.length ?? 0;
    if (declared === 0) continue;
    const built = join(repositoryRoot, 'out', file.replace(/\.ts$/, '.js'));
    const module = (await import(built)) as Record<string, ErrorTable<string>>;
    const tables = [...text.matchAll(TABLE)];
    if (tables.length !== declared) throw new Error(`${file}: a table of errors is not exported.`);
    for (const [, comment, variable = '', name = '', body = ''] of tables) {
      const area = areas.get(name) ?? { name, intro: '', codes: [] };
      areas.set(name, area);
      area.intro = `${area.intro} ${said(comment, `${file}: the table "${name}"`)}`.trim();
      for (const [, what, reason = ''] of body.matchAll(KIND)) {
        const error = module[variable]?.[reason]?.({ message: '' });
        if (error === undefined) throw new Error(`${file}: ${name}.${reason} is not built.`);
        area.codes.push({
          code: error.code,
          exit: exitCode(error.category),
          happened: said(what, `${file}: "${reason}"`),
          next: error.next,
        });
      }
    }
  }
  return [...areas.values()];
}

function sources(): string[] {
  return readdirSync(join(repositoryRoot, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join('src', name))
    .sort();
}

function said(comment: string | undefined, where: string): string {
  const text = (comment ?? '').replace(/^ *\* ?/gm, ' ').replace(/\s+/g, ' ');
  if (text.trim() === '') throw new Error(`${where} needs a comment before it: what happened?`);
  return text.trim();
}
