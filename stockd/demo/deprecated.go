package demo

// Deprecated: Use SetupTarget.
type Place = SetupTarget
