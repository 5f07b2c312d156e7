import * as z from 'zod';
import { adviceSchema, fixSchema } from '../../core/adviceSchema';
import { defined } from '../../core/util/defined';
import { errorTable } from '../../core/errors';
import { type Activity, ACTIVITY_KINDS } from '../../core/operations/activity';
import type { ProgressUpdate } from '../../core/ports';
import { parseJson } from '../../core/util/parseJson';

const startLine = z.object({
  event: z.literal('start'),
  kind: z.enum(ACTIVITY_KINDS),
  cluster: z.string(),
  subject: z.string().optional(),
  by: z.string(),
  from: z.string().optional(),
  scheduled: z.boolean().optional(),
  at: z.string(),
});
const progressLine = z.object({
  event: z.literal('progress'),
  phase: z.string(),
  done: z.number().optional(),
  total: z.number().optional(),
  unit: z.enum(['bytes', 'records', 'percent']).optional(),
});
const logLine = z.object({
  event: z.literal('log'),
  at: z.string(),
  level: z.string(),
  message: z.string(),
});
const endLine = z.object({
  event: z.literal('end'),
  at: z.string(),
  state: z.enum(['done', 'failed', 'refused', 'cancelled', 'interrupted']),
  backupId: z.string().optional(),
  error: z
    .object({
      code: z.string(),
      category: z.enum(['failed', 'refused', 'usage', 'cancelled']),
      message: z.string(),
      next: z.string(),
      advice: adviceSchema,
      fix: fixSchema,
    })
    .optional(),
});
const anyLine = z.discriminatedUnion('event', [startLine, progressLine, logLine, endLine]);
/** An activity as another machine sends it. */
export const activitySchema = startLine.omit({ event: true, at: true }).extend({
  id: z.string(),
  started: z.iso.datetime(),
  finished: z.iso.datetime().optional(),
  state: z.enum(['running', ...endLine.shape.state.options]),
  progress: progressLine.omit({ event: true }).optional(),
  backupId: endLine.shape.backupId,
  error: endLine.shape.error,
});

/** One line of an activity's file. */
export type ActivityLine = z.infer<typeof anyLine>;

/** Parses an activity's file, and skips invalid lines. */
export function parseActivityLines(text: string): ActivityLine[] {
  const lines: ActivityLine[] = [];
  for (const raw of text.split('\n')) {
    if (!raw.startsWith('{')) continue;
    // A crash may have truncated this line. The lines before it are still valid.
    const line = parseJson(raw, anyLine);
    if (line !== undefined) lines.push(line.event === 'start' ? liftStartLine(line) : line);
  }
  return lines;
}

/** Releases before 2.0 logged an undo as a restore and a refill as an import, which only the subject told apart. */
function liftStartLine(line: z.infer<typeof startLine>): z.infer<typeof startLine> {
  const { kind, subject = '' } = line;
  if (kind === 'adopt' && subject === 'copies')
    return { ...line, kind: 'refill', subject: undefined };
  if (kind === 'restore' && /^undo from .+ to /.test(subject))
    return { ...line, kind: 'undo', subject: subject.slice('undo '.length) };
  return line;
}

/**
 * Builds an activity from its lines. Returns undefined if the start line is missing.
 *
 * @param isAlive its process has touched the file recently
 */
export function toActivity(
  id: string,
  lines: readonly ActivityLine[],
  isAlive: boolean,
): Activity | undefined {
  const start = lines.find((l) => l.event === 'start');
  if (start === undefined) return undefined;
  const end = lines.findLast((l) => l.event === 'end');
  const progress = lines.findLast((l) => l.event === 'progress');
  return {
    id,
    kind: start.kind,
    cluster: start.cluster,
    by: start.by,
    started: start.at,
    state: end?.state ?? (isAlive ? 'running' : 'interrupted'),
    ...defined({
      subject: start.subject,
      from: start.from,
      scheduled: start.scheduled,
      finished: end?.at,
      backupId: end?.backupId,
      error: end?.error,
    }),
    ...(progress !== undefined && { progress: toProgressUpdate(progress) }),
  };
}

function toProgressUpdate(line: z.infer<typeof progressLine>): ProgressUpdate {
  return { phase: line.phase, ...defined({ done: line.done, total: line.total, unit: line.unit }) };
}

/** Formats a line for display. Progress lines give an empty string. */
export function formatActivityLine(line: ActivityLine): string {
  switch (line.event) {
    case 'start':
      return `${line.at} started: ${line.kind} of ${line.cluster}${line.subject === undefined ? '' : `, ${line.subject}`}, by ${line.by}`;
    case 'log':
      return `${line.at} ${line.level}: ${line.message}`;
    case 'end':
      return `${line.at} ended: ${line.state}${line.error === undefined ? '' : ` (${line.error.code}: ${line.error.message} ${line.error.next})`}`;
    case 'progress':
      return '';
  }
}

/** Errors of the activity log. They are only warnings: the work continues without the log. */
export const activityLogErrors = errorTable('journal', {
  /** The user has no writable folder for the activity log. */
  notWritable: {
    category: 'failed',
    next: 'Set CLUSTER_BACKUP_HOME to a folder that this user may write to.',
  },
  /** The folder with the activity log does not respond. */
  notReadable: {
    category: 'failed',
    next: 'Check the network share that the folder is on, or set CLUSTER_BACKUP_HOME to a folder on this machine.',
  },
});
