"""The smaller programs: banyan, banyan-check, ./dev and the test library."""
