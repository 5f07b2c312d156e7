import * as z from 'zod';
import { ADVICE_ACTIONS } from './advice';

/** Stored advice. A later version may have other actions: then only the sentence in `next` is used. */
export const adviceSchema = z
  .array(
    z.object({
      text: z.string(),
      action: z.enum(ADVICE_ACTIONS).optional(),
      editorText: z.string().optional(),
      isCommand: z.boolean().optional(),
    }),
  )
  .optional()
  .catch(undefined);
