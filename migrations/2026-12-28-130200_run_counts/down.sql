delete from sweeps where kind = 'runs';
