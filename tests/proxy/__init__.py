"""banyan-proxy."""
