"""What a probe reports."""
