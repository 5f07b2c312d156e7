import * as z from 'zod';
import type { RunContext } from '../../core/ports';
import { serverClustersSchema } from '../../servers/protocol';
import type { Terminal } from '../terminal/terminal';

// A command for a server runs as the same command there. These are the operations that carry it.

/** So much output may be on its way. It is also what the server keeps for a laptop that has lost its connection. */
export const WINDOW_BYTES = 4 * 1024 ** 2;

export const partSchema = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['stdout', 'stderr', 'data']), bytes: z.instanceof(Buffer) }),
  z.object({ type: z.enum(['folder', 'file']), names: z.array(z.string()).min(1).max(2048) }),
  z.object({ type: z.literal('end'), isComplete: z.boolean() }),
]);
/** A piece of output. A downloaded `file` is followed by its `data`, and its `end`. */
export type Part = z.infer<typeof partSchema>;

/** Counts for a part without bytes too, so that many small ones fill the window. */
export const sizeOfPart = (part: Part): number =>
  100 + ('bytes' in part ? part.bytes.length : 'names' in part ? part.names.join().length : 0);

export const commandResultSchema = z.object({
  exit: z.int().min(0).max(255),
  /** How many parts the command has made. */
  count: z.int(),
  /** The parts that the laptop has not confirmed, with their numbers. */
  rest: z.array(z.tuple([z.int(), partSchema])),
  report: z.unknown(),
  clusters: serverClustersSchema.optional(),
  /** With a shared table: the clusters that were recovered there. See `writerOf`. */
  recovered: z.array(z.object({ name: z.string(), writers: z.array(z.string()) })).optional(),
});
export type CommandResult = z.infer<typeof commandResultSchema>;

export interface CommandRequest {
  argv: readonly string[];
  serverName: string;
  timeZone: string;
  variables: Record<string, string>;
  isTerminal: Terminal['isTerminal'];
  columns: number;
  hasWidth: boolean;
  hasColour: boolean;
  /** `status` reports its rows, for one table of all machines. */
  sharesTable: boolean;
  print: (number: number, part: Part) => Promise<void>;
  prompt: (
    question: { text: string; hidden: boolean },
    signal: AbortSignal,
  ) => Promise<string | undefined>;
  /** Returns undefined at the end of standard input. */
  read: (signal: AbortSignal) => Promise<Uint8Array | undefined>;
}

/** The results are outside data. */
export interface CommandOperations {
  runCommand(request: CommandRequest, context: RunContext): Promise<unknown>;
  clusterOfWord(params: { word: string }, context: RunContext): Promise<unknown>;
}
