import { PROJECT_LABEL } from '../../archive/layout';

/** How Compose was called when it created a container. */
export interface ComposeCall {
  project: string;
  folder: string;
  composeFiles: string[];
  envFiles: string[];
}

/** Reads the call from a container's labels. Undefined if Compose did not create the container. */
export function composeCallOf(labels: Readonly<Record<string, string>>): ComposeCall | undefined {
  const { [PROJECT_LABEL]: project, [`${PROJECT_LABEL}.working_dir`]: folder } = labels;
  if (project === undefined || folder === undefined) return undefined;
  // An absolute path can contain a comma.
  const listOf = (text = '') =>
    text.split(text.startsWith('/') ? /,(?=\/|-$|-,)/ : ',').filter((path) => path !== '');
  return {
    project,
    folder,
    composeFiles: listOf(labels[`${PROJECT_LABEL}.config_files`]),
    envFiles: listOf(labels[`${PROJECT_LABEL}.environment_file`]),
  };
}
