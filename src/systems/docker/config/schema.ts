import * as z from 'zod';
import { incrementalField } from '../../../core/incremental/settings';
import { foldersField } from './folderFields';
import { dockerConnectionSchema, enginesField } from '../engine/connectionFields';
import { dumpsField } from './dumpsField';
import { databasesField, pauseField } from '../../../databases/field';

export const RELAY_IMAGE = 'node:26-alpine';

const seconds = z.number().positive().max(86_400);

/** The fields of a cluster of the type Docker in cluster-backup.jsonc. */
export const dockerSchema = z.object({
  ...dockerConnectionSchema.omit({ clientBundle: true }).shape,
  excludeVolumes: z
    .array(z.string().min(1))
    .max(1000)
    .optional()
    .describe(
      'Names of volumes that are not backed up; `*` stands for any text. Such a backup is complete, and lists what ' +
        'was left out. `--only volume/NAME` backs up such a volume anyway.',
    ),
  excludeInVolumes: z
    .record(z.string().min(1), z.array(z.string().min(1).max(4096)).max(1000))
    .optional()
    .describe(
      'Paths that are not backed up, by volume as in `excludeVolumes`, and as in `.gitignore`: ' +
        '`{"*": ["*.log"], "shop_data": ["/cache"]}`. A restore keeps them. They do not apply to the files of databases.',
    ),
  folders: foldersField,
  incremental: incrementalField,
  projectSecrets: z
    .boolean()
    .optional()
    .describe(
      'Whether backups contain the secrets, `.env` and `env_file`s of Compose projects. Default: only if the backups are encrypted.',
    ),
  neverPause: z
    .array(z.string().min(1))
    .max(1000)
    .optional()
    .describe(
      'Containers or services that a backup never pauses, in mode "consistent" or for SQLite, by name; `*` stands for any text. Their ' +
        'volumes are read while they run.',
    ),
  databases: databasesField,
  pause: pauseField,
  dumps: dumpsField,
  timeouts: dockerConnectionSchema.shape.timeouts
    .unwrap()
    .extend({
      pause: seconds
        .default(10)
        .describe(
          'Mode "consistent": how long containers may be paused while their volumes are read, in seconds. Volumes that take longer are read while they run.',
        ),
      drain: seconds
        .default(120)
        .describe(
          'How long a restore waits for the services that it has to stop, in seconds. Allow more if they have a long `stop_grace_period`. Backups stop no service.',
        ),
    })
    .prefault({})
    .describe('Time limits.'),
});

/** The fields of a swarm in cluster-backup.jsonc: those of Docker, and what several nodes need. */
export const swarmConnectionSchema = z.object({
  ...dockerConnectionSchema.shape,
  engines: enginesField(
    "The node's",
    "Engines of the other nodes. A volume is stored on its node, and only that node's engine can read it.",
  ),
  relay: z
    .boolean()
    .optional()
    .describe(
      'Whether nodes that are not in `engines` are reached through a temporary service, which has access to Docker on each node.',
    ),
  relayImage: z
    .string()
    .min(1)
    .optional()
    .describe(
      `The image of the relay, such as a copy in a private registry. It needs Node.js 18 or later. Default: ${RELAY_IMAGE}.`,
    ),
  ...dockerSchema.shape,
  excludeVolumes: dockerSchema.shape.excludeVolumes.describe(
    'Volumes that are not backed up: `name` on every node, or `node/name`; `*` stands for any text. Such a ' +
      'backup is complete, and lists what was left out. `--only volume/NAME` backs up such a volume anyway.',
  ),
  secretValues: z
    .boolean()
    .default(true)
    .describe(
      "Whether encrypted backups contain the values of the swarm's secrets, which are read in running tasks.",
    ),
  swarmFolder: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The folder `swarm` in the data root of this machine's engine, usually /var/lib/docker/swarm: needed to copy " +
        'the Raft state while the engine is stopped.',
    ),
});

export type SwarmConnection = z.infer<typeof swarmConnectionSchema>;
