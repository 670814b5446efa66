"""Collects what a probe reports."""
