import * as z from 'zod';

/** The fields of the backup list that the agent's tests read. */
export const backupListSchema = z.object({
  backups: z.array(
    z.object({
      manifest: z.object({
        cluster: z.string(),
        origin: z.object({ kind: z.string(), schedule: z.string().optional() }),
      }),
    }),
  ),
});
