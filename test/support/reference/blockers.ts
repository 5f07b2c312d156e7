/** The blockers of restore plans for Docker. They are in no error table, so this text is kept up to date by hand. */
export const BLOCKERS = `## Blockers of a swarm

A blocker stops a [restore](../swarm.md#restore) before it changes anything. Some can be accepted with \`--accept CODE\`.

| Code | Problem | With \`--accept\` |
| --- | --- | --- |
| \`payloadMissing\`, \`payloadUnusable\` | A secret needs a value: not empty, up to 511,999 bytes | |
| \`imageMissing\` | Nodes lack the image or its build, or its registry needs a login | The service is created. Its tasks run the tag's build, or wait |
| \`nodeLabelGone\` | No node meets a constraint | The service is created, and its tasks wait |
| \`nodeMissing\` | The node or its engine is gone: \`--answer node:OLD=NEW\` | |
| \`volumeInUse\` | Something that a restore can't stop uses the data, such as a \`--rm\` container | Files are added, and other files are kept |
| \`volumeMissing\` | A service mounts a volume that is not restored | It is created empty |
| \`volumeSplit\` | A task may not find its volume, because the name or the node differs | The service mounts the new name everywhere |
| \`mountedElsewhere\` | The data is on a device, or a driver stores it | It is written there. Existing files are kept, and are then a conflict |
| \`halfRestored\` | It would run on the data of an [unfinished restore](../restore.md#if-a-restore-stops-halfway) | |
| \`subnetTaken\` | Another network has the addresses | The network gets other addresses |
| \`inUse\`, \`portTaken\`, \`nameTaken\` | The network, the port or the name is already in use | |
| \`modeDiffers\` | The service mode differs (replicated, global or job) | |
| \`dependencyMissing\` | A network, secret, config or service is missing and not restored | |
| \`otherKind\` | A file is where the backup has a folder, or the reverse: \`--conflict replace\` | |
| \`noContent\`, \`unsafeContent\` | The volume's content is not in the backup, or contains entries that no engine writes | |
| \`stackIncomplete\` | Another part of a stack or project that is replaced is blocked: resolve that, or \`--except\` it | |
| \`notInSwarm\` | The engine is in no swarm: \`--init-swarm ADDRESS\` | |

## Blockers of containers

These apply to [Docker and Compose](../compose.md).

| Code | Problem | With \`--accept\` |
| --- | --- | --- |
| \`imageMissing\` | Neither the engine, a registry nor the backup has the image that ran | It runs the image that the tag refers to, if there is one |
| \`portTaken\` | Another running container publishes the port | |
| \`pathMissing\` | A mounted folder or file does not exist | The engine creates empty folders |
| \`mountedElsewhere\` | The folder of a volume with \`o: bind\` is outside of its project, or has other files | The folder gets the backup's content, and other files are deleted |
| \`unsafeContent\` | A folder's path is skipped by backups or can't be read: \`--answer folder:OLD=NEW\` | |
| \`halfRestored\` | It would run on the data of an [unfinished restore](../restore.md#if-a-restore-stops-halfway) | |
| \`subnetTaken\` | Another network has the addresses | The network gets other addresses |
| \`payloadMissing\` | The file of a mounted secret is missing, and the backup lacks its value: \`--secret\` | |
| \`notInSafetyBackup\` | A project's file would be replaced, and the safety backup can't contain it | |
| \`dependencyMissing\` | A network or container is missing and is not restored | |
`;
