import { toErrorInfo } from '../../../core/errors';
import { countText, truncatedListText } from '../../../text/figures';
import { listObjects, type ListRequest, probeList } from '../api/list';
import { groupOf } from '../objects/resource';
import type { KubernetesClient } from '../connection/client';
import type { KubernetesObject } from '../objects/object';
import { hasReadiness } from '../objects/readiness';

/** Of each resource in a namespace. The tree is loaded again and again, so it reads only one page. */
const MAX_SHOWN = 500;

type Request = Pick<ListRequest, 'resource' | 'namespace' | 'signal'>;

export interface LiveList extends Request {
  count: number;
  /** Only the first `MAX_SHOWN` objects were read. */
  isCut?: boolean;
  /** Of the server's refusal. */
  status?: number;
}

class EnoughRead extends Error {}

export async function countList(client: KubernetesClient, request: Request): Promise<LiveList> {
  try {
    return { ...request, count: 0, ...(await probeList(client, request)) };
  } catch (error) {
    return timedOut(request, error);
  }
}

/** Reads only metadata, unless the objects have a readiness. */
export async function readList(
  client: KubernetesClient,
  request: Request,
  take: (object: KubernetesObject) => void,
): Promise<LiveList> {
  const metadataOnly = !hasReadiness({ resource: request.resource.id });
  let count = 0;
  try {
    const refusal = await listObjects(client, { ...request, metadataOnly }, (object) => {
      take(object);
      if (++count === MAX_SHOWN) throw new EnoughRead();
    });
    return { ...request, count, ...refusal };
  } catch (error) {
    if (!(error instanceof EnoughRead)) return timedOut(request, error);
    const total = (await countList(client, request)).count;
    // Some servers don't report how many objects remain.
    return { ...request, count: Math.max(total, count), isCut: total !== count };
  }
}

/** The server of an extension may hang, while the cluster works. */
function timedOut(request: Request, error: unknown): LiveList {
  const isExtension = groupOf(request.resource.apiVersion) !== '';
  if (!isExtension || toErrorInfo(error).code !== 'http.timeout') throw error;
  return { ...request, count: 0, status: 504 };
}

/** Says what the lists lack. @param unavailable as in `Discovery` */
export function warningOf(
  lists: readonly LiveList[],
  unavailable: readonly string[],
): string | undefined {
  const ids = (test: (list: LiveList) => unknown) =>
    lists.filter(test).map(({ resource }) => resource.id);
  const sentence = (start: string, names: string[]) =>
    names.length === 0 ? [] : [`${start} ${truncatedListText(names)}.`];
  const forbidden = ids(({ status }) => status === 403);
  const failed = ids(({ status }) => status !== undefined && status !== 403);
  const cut = ids(({ isCut }) => isCut);
  const sentences = [
    ...sentence('This user may not list', forbidden),
    ...sentence('The API does not respond for', [...failed, ...unavailable]),
    ...sentence(`Only the first ${countText(MAX_SHOWN)} are shown of`, cut),
  ];
  return sentences.length === 0 ? undefined : sentences.join(' ');
}
