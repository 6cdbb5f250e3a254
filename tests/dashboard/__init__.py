"""banyan-dashboard, and the sharded groups that it manages."""
