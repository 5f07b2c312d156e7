import * as z from 'zod';
import { COMMAND_TYPES } from './fixAction';

/** Stored advice. A later version may have other actions: then only the sentence in `next` is used. */
export const adviceSchema = z
  .array(
    z.object({
      text: z.string(),
      action: z.enum(COMMAND_TYPES).optional(),
      editorText: z.string().optional(),
      isCommand: z.boolean().optional(),
    }),
  )
  .optional()
  .catch(undefined);

const errorFixSchema = z.enum([
  ...COMMAND_TYPES,
  'enterSecrets',
  'openConfiguration',
  'showActivity',
  'trustWorkspace',
  'updateServer',
]);

/** The actions that an error can declare. */
export type ErrorFix = z.infer<typeof errorFixSchema>;

/** The `fix` of an error. An action that only a later version has is dropped, and the error is still read. */
export const fixSchema = errorFixSchema.optional().catch(undefined);
