"""Commands and data types on whole servers."""
