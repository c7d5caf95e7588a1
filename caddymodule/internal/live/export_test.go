package live

var Run = run
