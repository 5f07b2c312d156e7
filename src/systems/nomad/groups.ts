export const TREE_GROUPS = {
  jobs: { id: 'jobs', title: 'Jobs' },
  variables: { id: 'variables', title: 'Variables' },
};
