import * as z from 'zod';

/** The field `folders` of a cluster. */
export const foldersField = z
  .strictObject({
    include: z
      .array(
        z
          .string()
          .regex(/^(\/|[A-Za-z]:[\\/])/, 'must begin with "/"')
          .max(4096),
      )
      .max(1000)
      .optional()
      .describe(
        'Paths on the engine’s machine. Mounted folders and files at or below these paths are backed up, whatever their size.',
      ),
    exclude: z
      .array(z.string().min(1).max(4096))
      .max(1000)
      .optional()
      .describe(
        'Paths and patterns that are not backed up, as in `.gitignore`: `/mnt/media`, `cache/`, `*.log`. They take precedence over `include`, and do not apply inside volumes.',
      ),
  })
  .optional()
  .describe(
    'Decides on mounted folders and files that are outside of their project’s folder, or had over 10 GB when they were first seen.',
  );
