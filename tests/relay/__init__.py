"""banyan-relay."""
