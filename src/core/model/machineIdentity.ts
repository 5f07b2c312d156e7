import * as z from 'zod';

/** A user of a machine. It comes from locations and servers, and is printed in commands, so it has few characters. */
export const machineIdentitySchema = z.object({
  /** `USER@HOST`. */
  name: z.string().regex(/^[\p{L}\p{N}_][\p{L}\p{N}_.@-]{0,199}$/u),
  /** Tells machines with one name apart. Clones of an image may share it. */
  id: z.string().regex(/^[0-9a-f]{8}$/),
  /** Stays when the name or the ID changes, and differs in a clone. Absent in containers and in earlier releases. */
  hardware: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .optional()
    .catch(undefined),
});
export type MachineIdentity = z.infer<typeof machineIdentitySchema>;
