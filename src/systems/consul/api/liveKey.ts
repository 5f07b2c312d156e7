import * as z from 'zod';

/** A key, as the API describes it. */
export const liveKeySchema = z.object({
  Key: z.string(),
  /** In base64. */
  Value: z.string().nullish(),
  /** They have 64 bits. */
  Flags: z.union([z.number(), z.bigint()]).transform(String),
  CreateIndex: z.number(),
  ModifyIndex: z.number(),
  LockIndex: z.number(),
  Session: z.string().optional(),
});
export type LiveKey = z.infer<typeof liveKeySchema>;
