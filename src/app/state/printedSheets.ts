import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { sheetEssence, type SheetCluster } from '../../core/recoverySheet';
import { writeFileAtomic } from '../../vault/patient';
import { readText } from '../../vault/smallFile';

const schema = z.object({
  version: z.literal(1),
  /** By the folder of a cluster's backups. */
  clusters: z.record(
    z.string(),
    z.object({
      printed: z.string(),
      sum: z.string(),
      /**
       * Checksums of the environment that printed the sheet, and of the content that is the same in every environment.
       */
      environment: z.string().optional(),
      common: z.string().optional(),
    }),
  ),
});
type Printed = z.infer<typeof schema>;

const keyOf = ({ vault, name }: SheetCluster): string => `${vault}/${name}`;
const sumOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 32);
const sumsOf = (cluster: SheetCluster) => ({
  sum: sumOf(sheetEssence(cluster)),
  environment: sumOf(cluster.printer?.environment ?? ''),
  common: sumOf(sheetEssence({ ...cluster, steps: cluster.printer?.steps ?? cluster.steps })),
});

async function read(file: string): Promise<Printed['clusters']> {
  try {
    return schema.parse(JSON.parse(await readText(file))).clusters;
  } catch {
    // No sheet is known to have been printed.
    return {};
  }
}

/**
 * Records checksums of printed recovery sheets, so that an outdated one is noticed before it is needed. @param state
 * absolute folder
 */
export async function rememberSheet(
  state: string,
  clusters: readonly SheetCluster[],
  now: Date,
): Promise<void> {
  const file = join(state, 'sheets.json');
  const printed = now.toISOString();
  const added = clusters.map((one) => [keyOf(one), { printed, ...sumsOf(one) }]);
  const all = { ...(await read(file)), ...(Object.fromEntries(added) as Printed['clusters']) };
  try {
    await mkdir(state, { recursive: true, mode: 0o700 });
    await writeFileAtomic(file, `${JSON.stringify({ version: 1, clusters: all })}\n`, {
      mode: 0o600,
    });
  } catch {
    // The sheet was printed. Only the reminder is lost.
  }
}

/** Returns when a cluster's sheet was last printed, and whether a new one would be the same. */
export async function printedSheet(
  state: string,
  cluster: SheetCluster,
): Promise<{ printed: string; isCurrent: boolean } | undefined> {
  const known = (await read(join(state, 'sheets.json')))[keyOf(cluster)];
  if (known === undefined) return undefined;
  const { sum, environment, common } = sumsOf(cluster);
  // In another environment, different addresses and remotes don't mean that the printed ones have changed.
  const isCurrent =
    known.sum === sum || (known.environment !== environment && known.common === common);
  return { printed: known.printed, isCurrent };
}
