export * from '../../app/clusterEntry';
