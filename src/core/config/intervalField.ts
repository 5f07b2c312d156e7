import * as z from 'zod';
import { intervalProblem } from '../time/interval';

/** `30s`, `5m`, `2h`, `1d`, `1w`, `1M`, `1y`. */
export const interval = z.string().superRefine((text, context) => {
  const problem = intervalProblem(text, 'backupFolder');
  if (problem !== undefined) context.addIssue({ code: 'custom', message: problem });
});
