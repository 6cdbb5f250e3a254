"""Active sites: several primaries that all take writes."""
