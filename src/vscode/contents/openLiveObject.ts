import type { Services } from '../services';
import type { ClusterArgument } from '../commands/choose';
import { openObject } from '../documents/objectDocuments';
import { type BrowsableContents, openLiveContents } from '../documents/openContents';

/** *Open Object*: shows an object of the tree as it is now. It is read again if the user asks for its secrets. */
export async function openLiveObject(
  services: Services,
  { entry, path }: ClusterArgument & { path?: string } = {},
): Promise<void> {
  if (entry === undefined || path === undefined) return;
  const scope = entry.definition.capabilities.inside?.liveScope?.(path)?.scope;
  const withSession: BrowsableContents['withSession'] = async (question) => {
    const opened = await openLiveContents(services, entry, scope);
    return opened.withSession(question).finally(() => opened.close());
  };
  const name = `${entry.config.name} now`;
  await openObject(
    services,
    { server: entry.server, cluster: entry.key, name, decryption: {}, withSession },
    path,
  );
}
