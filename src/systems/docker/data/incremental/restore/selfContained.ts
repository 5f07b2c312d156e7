import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { snapshotErrors } from '../../../../../archives/snapshotErrors';
import type { RunContext, SelfContainedRequest } from '../../../../../core/ports';
import { JoinedTar } from '../../../../../archives/tar/joinedTar';
import {
  type ContentWriter,
  streamArchive,
  type SwarmArchiveWriter,
} from '../../../archive/archiveWriter';
import type { SwarmHead } from '../../../archive/headReader';
import {
  contentFolders,
  dataOf,
  isPlainContent,
  isStreamed,
  type SwarmManifest,
  type SwarmSummary,
} from '../../../archive/layout';
import { layoutOf } from '../../../archive/versions';
import { walkSwarmArchive } from '../../../archive/walkArchive';
import { TAR_END } from './engineTar';
import { repositoryContents } from './repositoryContent';

/** As `SnapshotFormat.selfContained`. The file is read twice, because its end names the data that comes first. */
export function selfContainedArchive(request: SelfContainedRequest, context: RunContext): Readable {
  return streamArchive(context, async (archive, run) => {
    archive.skipCompressionWhile(() => !request.compresses);
    await walkSwarmArchive(await request.open(), {
      content: () => undefined,
      end: (summary) => rewrite(archive, summary, request, run),
    });
  }).stream;
}

async function rewrite(
  archive: SwarmArchiveWriter,
  summary: SwarmSummary,
  { open, data }: SelfContainedRequest,
  context: RunContext,
): Promise<void> {
  const problems = new Map(summary.incomplete?.map(({ folder, message }) => [folder, message]));
  await walkSwarmArchive(await open(), {
    async head(head) {
      const manifest = await writeHead(archive, head);
      const contents = repositoryContents(head, summary.incremental, data, context);
      const shared = new Set(dataOf(head.manifest).map(({ folder }) => folder));
      for (const folder of contentFolders(manifest).filter((one) => shared.has(one))) {
        const writer = archive.content(folder);
        for await (const chunk of contents.get(folder)?.read('Reading') ?? [])
          await writer.write(chunk);
        await endContent(writer, folder, problems.get(folder));
      }
    },
    async content(folder) {
      const writer = archive.content(folder);
      // A part of an image or of the Raft state is of no use.
      if (problems.has(folder)) {
        await endContent(writer, folder, problems.get(folder));
        return undefined;
      }
      return {
        write: (chunk) => writer.write(Buffer.from(chunk)),
        end: async () => {
          await writer.end();
        },
      };
    },
    end(again) {
      if (!isDeepStrictEqual(again, summary))
        throw snapshotErrors.badSummary({ message: 'The backup has changed while it was read.' });
      for (const { folder, message } of summary.readLive ?? []) archive.readLive(folder, message);
      return archive.finish(new Date(summary.finished), summary);
    },
  });
}

async function writeHead(archive: SwarmArchiveWriter, head: SwarmHead): Promise<SwarmManifest> {
  const version = layoutOf(head.manifest).exportedAs ?? head.manifest.version;
  const manifest: SwarmManifest = { ...head.manifest, version, rebuilt: true };
  await archive.manifest(manifest);
  for (const definition of head.definitions) await archive.definition(definition);
  for (const [id, value] of head.secrets) await archive.secret(id, value);
  for (const { name, yaml } of head.stacks) await archive.stack(name, yaml);
  return manifest;
}

async function endContent(writer: ContentWriter, folder: string, problem: string | undefined) {
  if (problem !== undefined && !isPlainContent(folder))
    await writer.write(await new JoinedTar(folder).giveUp());
  else if (!isStreamed(folder)) await writer.write(TAR_END);
  await writer.end(problem);
}
